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
