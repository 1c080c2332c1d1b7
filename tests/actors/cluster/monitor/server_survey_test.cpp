#include "actors/cluster/monitor/server_survey.hpp"

#include <gtest/gtest.h>

#include "messages/cluster/link.pb.h"

namespace troupe::actors::cluster_monitor::survey_cases {
namespace {

// As the leader "a" sees three healthy voters.
server_survey healthy() {
  messages::RaftStatus status;
  status.set_cluster_id(1);
  status.set_leader_id("a");
  status.mutable_state()->set_log_index(10);
  for (const auto* id : {"a", "b", "c"})
    status.mutable_configuration()->add_servers()->set_id(id);
  server_survey survey{{"a", "a", status}, {{"b", "b", status}, {"c", "c", status}}};
  survey.own.status.set_is_leader(true);
  return survey;
}

TEST(server_survey, a_server_that_is_ahead_has_diverged_only_if_it_is_no_member) {
  auto survey = healthy();
  survey.others[1].status.mutable_state()->set_log_index(11);
  EXPECT_EQ(survey.diverged(), nullptr);
  survey.others[1].id = "outsider";
  EXPECT_EQ(survey.diverged(), &survey.others[1]);
  survey.others[1].status.set_cluster_id(2);
  EXPECT_EQ(survey.diverged(), nullptr);
  EXPECT_EQ(survey.conditions().at(0).kind.name, "cluster_conflict");
}

TEST(server_survey, both_sides_of_a_conflict_are_sent_to_the_later_recovery) {
  auto survey = healthy();
  auto& other = survey.others[1].status;
  other.set_generation(messages::make_generation(1, 5));
  EXPECT_EQ(survey.conditions().at(0).remedy, "other_is_newer");
  EXPECT_EQ(survey.conditions().at(0).argument, "c");
  other.mutable_state()->set_lag_ms(3000);
  EXPECT_EQ(survey.conditions().at(0).remedy, "other_is_newer_but_down");
  survey.others.erase(survey.others.begin());
  survey.own.status.set_generation(messages::make_generation(2, 4));
  EXPECT_EQ(survey.conditions().at(0).remedy, "other_is_older");
  EXPECT_EQ(survey.conditions().at(0).argument, "a");
  survey.own.status.set_generation(messages::make_generation(1, 4));
  EXPECT_EQ(survey.conditions().at(0).remedy, "");
}

TEST(server_survey, the_fork_is_known_only_from_the_recovery_that_made_it) {
  const auto history = [](std::uint64_t recoveries, std::uint64_t index) {
    return recovered_history{{1, messages::make_generation(recoveries, index)}, index};
  };
  EXPECT_EQ(fork_index(history(1, 10), history(2, 20)), 20U);
  EXPECT_EQ(fork_index(history(2, 20), history(1, 10)), 20U);
  EXPECT_EQ(fork_index(history(1, 10), history(1, 20)), 10U);
  EXPECT_EQ(fork_index(history(1, 10), history(2, 0)), 0U);
  EXPECT_EQ(fork_index(history(1, 0), history(1, 20)), 0U);
  EXPECT_EQ(fork_index(history(1, 10), history(3, 30)), 0U);
  EXPECT_EQ(fork_index(history(1, 10), {{2, 0}, 0}), 0U);
}

TEST(server_survey, a_deposed_leader_that_does_not_know_yet_has_not_diverged) {
  auto survey = healthy();
  survey.others[0].status.set_is_leader(true);
  EXPECT_NE(survey.diverged(), nullptr);
  survey.others[0].status.mutable_state()->set_lag_ms(3000);
  EXPECT_EQ(survey.diverged(), nullptr);
}

TEST(server_survey, a_full_leader_hands_over_only_to_a_quorum_with_space) {
  auto survey = healthy();
  EXPECT_TRUE(survey.conditions().empty());
  survey.own.status.set_low_on_space(true);
  EXPECT_FALSE(survey.quorum_lacks_space());
  EXPECT_EQ(survey.successor_with_space(), "b");
  survey.others.pop_back();
  EXPECT_TRUE(survey.quorum_lacks_space());
  EXPECT_EQ(survey.successor_with_space(), "");
}

}  // namespace
}  // namespace troupe::actors::cluster_monitor::survey_cases
