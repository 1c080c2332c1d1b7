#include "actors/cluster/monitor/copy_core.hpp"

#include <array>

#include <gtest/gtest.h>

#include "messages/cluster/link.pb.h"

namespace troupe::actors::cluster_monitor::copy_cases {
namespace {

using enum gossip::id_status;

// Its configuration has "a" at `address`, and "b" where it always was.
surveyed_server server(const std::string& id, const std::string& address, bool is_live) {
  messages::RaftStatus status;
  status.set_cluster_id(1);
  status.set_configuration_index(address == "old" ? 1 : 2);
  status.mutable_state()->set_lag_ms(is_live ? 0 : 9000);
  for (const std::string each : {"a", "b"}) {
    auto& added = *status.mutable_configuration()->add_servers();
    added.set_id(each);
    added.set_address(each == "a" ? address : "b");
  }
  return {id, id, status};
}

// The move may commit at any round, and reach the moved server at any later one.
TEST(copy_core, exactly_one_of_two_stops_and_not_the_one_that_follows_the_leader) {
  constexpr int rounds = 12;
  for (int choice = 0; choice < 5 * 5 * 5; ++choice) {
    const int commits = choice % 5;
    const int learns = commits + choice / 5 % 5;
    const int meet = choice / 25;
    std::array cores{copy_core("old", "", false), copy_core("new", "old", true)};
    std::array runs{true, true};
    for (int round = 0; round < rounds; ++round) {
      const auto witness = server("b", round >= commits ? "new" : "old", true);
      const std::array own{server("a", "old", round < commits),
                           server("a", round >= learns ? "new" : "old", round >= learns)};
      const bool both_respond = runs[0] && runs[1] && round >= meet;
      for (const std::size_t n : {0, 1}) {
        if (runs.at(n) && !cores.at(n).next_probe({own.at(n), {witness}}, contested).empty())
          runs.at(n) = !cores.at(n).must_stop(both_respond ? found::older_process : found::nothing);
      }
    }
    EXPECT_NE(runs[0], runs[1]) << choice;
    EXPECT_EQ(runs[1], meet > commits) << choice;
  }
}

// Gossip's evidence outlasts the process, so the former host stops whatever the moved one does.
TEST(copy_core, a_committed_move_stands_when_the_former_host_starts) {
  const server_survey before{server("a", "old", false), {server("b", "old", true)}};
  const server_survey after{before.own, {server("b", "new", true)}};
  const auto stops = [](copy_core& core, const server_survey& survey) {
    return !core.next_probe(survey, taken).empty() && core.must_stop(found::newer_process);
  };
  copy_core moved("new", "old", true);
  EXPECT_FALSE(stops(moved, before));  // a survey that has waited for a silent server
  auto never_committed = moved;
  EXPECT_TRUE(stops(never_committed, before));
  for (int round = 0; round < 3; ++round)
    EXPECT_FALSE(stops(moved, after));
}

TEST(copy_core, a_member_ignores_copies_and_other_histories) {
  copy_core core("old", "", false);
  server_survey survey{server("a", "old", false), {server("b", "new", true)}};
  survey.others[0].status.set_generation(1);
  EXPECT_EQ(core.next_probe(survey, taken), "");
  survey = {server("a", "old", true), {server("b", "new", true)}};
  survey.others[0].status.mutable_configuration()->mutable_servers(1)->set_address("copy of b");
  EXPECT_EQ(core.next_probe(survey, taken), "");
  survey.own = server("a", "old", false);  // during an election
  EXPECT_EQ(core.next_probe(survey, taken), "");
}

TEST(copy_core, a_recovered_server_looks_for_its_original_from_a_join_until_it_has_agents) {
  copy_core core("new", "old", false);
  const server_survey survey{server("a", "new", true), {}};
  EXPECT_EQ(core.next_probe(survey, uncontested), "");
  EXPECT_EQ(core.next_probe(survey, contested), "old");
  EXPECT_FALSE(core.must_stop(found::nothing));
  EXPECT_EQ(core.next_probe(survey, taken), "old");
  EXPECT_FALSE(core.must_stop(found::nothing));
  EXPECT_TRUE(core.must_stop(found::older_process));

  auto returned = core;
  EXPECT_FALSE(returned.must_stop(found::newer_process));
  EXPECT_EQ(returned.next_probe(survey, taken), "");
  auto grown = survey;
  grown.own.status.mutable_configuration()->add_servers()->set_id("c");
  EXPECT_EQ(copy_core(core).next_probe(grown, taken), "");
  EXPECT_EQ(core.next_probe(survey, in_use), "");
  EXPECT_EQ(core.former(), "");
}

}  // namespace
}  // namespace troupe::actors::cluster_monitor::copy_cases
