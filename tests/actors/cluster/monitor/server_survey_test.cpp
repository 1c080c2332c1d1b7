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

TEST(server_survey, a_cluster_whose_term_is_older_than_the_recovery_has_kept_running) {
  auto survey = healthy();
  survey.others.erase(survey.others.begin());
  survey.others[0].status.set_generation(messages::make_generation(1, 5));
  survey.others[0].status.mutable_state()->set_claim(2000);
  const auto advice = [&] {
    const auto here = survey.conditions().at(0);
    const auto there = server_survey{survey.others[0], {survey.own}}.conditions().at(0);
    EXPECT_EQ(here.argument, there.argument);
    return std::string(here.remedy) + " " + here.argument;
  };
  survey.own.status.mutable_state()->set_term_stamp(1999);
  EXPECT_EQ(advice(), "stray_recovery a");
  survey.others[0].status.mutable_state()->set_adopted(true);  // the claim may be a later one
  EXPECT_EQ(advice(), "other_is_newer c");
  survey.others[0].status.mutable_state()->set_adopted(false);
  survey.own.status.mutable_state()->set_term_stamp(2001);
  EXPECT_EQ(advice(), "other_is_newer c");
}

TEST(server_survey, the_fork_is_known_only_from_the_recovery_that_made_it) {
  const auto server = [](std::uint32_t recoveries, std::uint64_t index, std::uint64_t cluster = 1) {
    surveyed_server made;
    made.status.set_cluster_id(cluster);
    made.status.set_generation(messages::make_generation(recoveries, index));
    made.status.set_recovery_index(index);
    made.status.set_last_log_index(100);
    return made;
  };
  const auto lost = [](const surveyed_server& one, const surveyed_server& other) {
    const auto found = unshared_entries({&one}, {&other});
    EXPECT_EQ(found.is_upper_bound, found.count == 100);
    return found.count;
  };
  EXPECT_EQ(lost(server(1, 10), server(2, 20)), 81U);
  EXPECT_EQ(lost(server(2, 20), server(1, 10)), 81U);
  EXPECT_EQ(lost(server(1, 10), server(1, 20)), 91U);
  EXPECT_EQ(lost(server(1, 10), server(2, 200)), 0U);
  EXPECT_EQ(lost(server(1, 10), server(2, 0)), 100U);
  EXPECT_EQ(lost(server(1, 0), server(1, 20)), 100U);
  EXPECT_EQ(lost(server(1, 10), server(3, 30)), 100U);
  EXPECT_EQ(lost(server(1, 10), server(0, 0, 2)), 100U);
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

TEST(server_survey, the_state_may_grow_as_far_as_a_quorum_has_room) {
  auto survey = healthy();
  EXPECT_EQ(survey.quorum_state_limit(), UINT64_MAX) << "servers before 0.14.0 report no limit";
  survey.own.status.set_state_bytes(1000);
  survey.own.status.set_state_limit_bytes(1000);
  survey.others[0].status.set_state_limit_bytes(1010);
  survey.others[1].status.set_state_limit_bytes(9000);
  EXPECT_EQ(survey.quorum_state_limit(), 1010U);
  EXPECT_EQ(survey.successor_with_space(), "") << "it would gain too little";
  survey.others[0].status.set_state_limit_bytes(5000);
  EXPECT_EQ(survey.successor_with_space(), "b");

  survey.own.status.set_state_bytes(800);
  EXPECT_EQ(survey.successor_with_space(), "b") << "before it has to refuse a write";
  EXPECT_FALSE(survey.conditions().at(0).is_critical);
  survey.others[0].status.set_state_limit_bytes(1010);
  EXPECT_EQ(survey.successor_with_space(), "");
  EXPECT_TRUE(survey.conditions().empty());
}

}  // namespace
}  // namespace troupe::actors::cluster_monitor::survey_cases
