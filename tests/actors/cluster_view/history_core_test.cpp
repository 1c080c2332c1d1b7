#include "actors/cluster_view/history/history_core.hpp"

#include <gtest/gtest.h>

#include "actors/cluster_view/node_directory.hpp"

namespace troupe::actors::history::core_cases {
namespace {

using namespace std::chrono_literals;
using enum raft_admission;

TEST(admit_raft, no_message_crosses_a_cluster_or_a_recovery) {
  for (const bool has_log : {true, false}) {
    for (const bool leads : {true, false}) {
      for (const history_id other : {history_id{2, 1}, {2, 5}, {1, 0}, {1, 2}})
        EXPECT_EQ(admit_raft({1, 1}, has_log, other, leads), reject);
      EXPECT_EQ(admit_raft({1, 1}, has_log, {1, 1}, leads), accept);
    }
  }
}

TEST(admit_raft, accepts_peers_without_an_id_during_an_upgrade) {
  EXPECT_EQ(admit_raft({1, 0}, true, {}, true), accept);
  EXPECT_EQ(admit_raft({}, true, {1, 0}, true), accept);
}

TEST(admit_raft, an_empty_server_takes_the_id_of_a_leader_only) {
  EXPECT_EQ(admit_raft({}, false, {1, 3}, true), join);
  EXPECT_EQ(admit_raft({}, false, {1, 0}, false), accept);
}

TEST(may_add, takes_an_older_release_across_a_recovery_only_without_its_leader) {
  EXPECT_TRUE(may_add({1, 1}, {}));
  EXPECT_TRUE(may_add({1, 1}, {.of = {1, 0}, .has_log = true, .decides = false}));
  EXPECT_FALSE(may_add({1, 1}, {.of = {1, 0}, .has_other_leader = true, .decides = false}));
  EXPECT_FALSE(may_add({1, 1}, {.of = {1, 1}, .has_other_leader = true}));
}

TEST(may_add, orders_recoveries_across_the_wrap_of_their_count) {
  const history_id last{1, messages::make_generation(1023, 5)};
  const history_id next{1, messages::make_generation(1, 9)};
  EXPECT_TRUE(may_add(next, {.of = last, .decides = false}));
  EXPECT_FALSE(may_add(last, {.of = next, .decides = false}));
}

// One survey a second. Returns when the server leaves its history, or 0.
int leaves_at(history_core& core, int first, int last, int quorum_at) {
  for (int second = first; second <= last; ++second) {
    const instant now = 1s * second;
    core.observe({.of = {1, 0}, .lag = second < quorum_at ? now : now - 1s * quorum_at}, now);
    core.observe({.of = {1, 1}, .claim = 5}, now);
    if (core.on_survey(now, now) == event::replaced)
      return second;
  }
  return 0;
}

history_core server_core(role as = role::server, milliseconds wait = default_election_wait) {
  history_core core({}, wait);
  core.serve({1, 0}, as);
  return core;
}

TEST(history_core, a_server_waits_for_elections_despite_a_delayed_heartbeat) {
  auto usual = server_core();
  auto slow = server_core(role::server, 30s);
  auto alone = server_core(role::only_voter);
  EXPECT_EQ(leaves_at(usual, 100, 200, 100), 110);
  EXPECT_EQ(leaves_at(slow, 100, 200, 100), 130);
  EXPECT_EQ(leaves_at(alone, 100, 200, 100), 0);
}

TEST(history_core, an_election_at_any_time_of_the_wait_rejects_the_recovery_for_good) {
  for (int elected = 102; elected <= 110; ++elected) {
    auto core = server_core();
    core.observe({.of = {1, 0}}, 99s);
    EXPECT_EQ(leaves_at(core, 100, 200, elected), 0) << elected;
  }
}

TEST(history_core, a_returning_server_waits_only_for_a_leader_that_exists) {
  auto with_leader = server_core();
  auto without = server_core();
  EXPECT_EQ(leaves_at(with_leader, 100, 200, 102), 0);
  EXPECT_EQ(leaves_at(without, 100, 200, 103), 102);
}

TEST(history_core, the_wait_starts_over_after_a_pause) {
  auto core = server_core();
  EXPECT_EQ(leaves_at(core, 100, 109, 100), 0);
  EXPECT_EQ(leaves_at(core, 160, 200, 100), 162);  // it abstains, so no election is awaited
}

// A server starts at 10 h, and its log ends at `written`. Returns whether it abstains.
bool abstains(instant written, report recovery, role as = role::server) {
  auto core = server_core(as);
  core.set_last_write(static_cast<std::uint64_t>(written.count()));
  core.observe({.of = {1, 0}, .lag = written < 10h ? 10h - written + 2s : 1000h}, 10h);
  core.observe(recovery, 10h);
  return core.superseded_by(10h).has_value();
}

const report recovery_at_9h{.of = {1, 1}, .claim = milliseconds(9h).count(), .claim_age = 1h};

TEST(history_core, a_returning_server_abstains_unless_it_has_a_write_from_after_the_recovery) {
  EXPECT_TRUE(abstains(9h - 1ms, recovery_at_9h));
  EXPECT_FALSE(abstains(9h + 1ms, recovery_at_9h));
  EXPECT_TRUE(abstains(20h, recovery_at_9h));  // its clock was wrong
  EXPECT_FALSE(abstains(8h, recovery_at_9h, role::only_voter));
}

TEST(history_core, a_returning_server_abstains_for_a_recovery_only_if_that_has_had_a_leader) {
  auto restarting = recovery_at_9h;
  restarting.lag = 1min;
  EXPECT_TRUE(abstains(8h, restarting));
  EXPECT_FALSE(abstains(8h, {.of = {1, 1}, .claim = 5, .claim_age = 10h, .lag = 2h}));
}

TEST(history_core, a_server_votes_again_once_the_recovery_is_gone_or_a_peer_has_run_since) {
  auto core = server_core();
  core.observe({.of = {1, 0}, .lag = 2h}, 10h);
  core.observe(recovery_at_9h, 10h);
  EXPECT_TRUE(core.superseded_by(10h + 15s));
  EXPECT_FALSE(core.superseded_by(10h + 16s));
  core.observe({.of = {1, 0}, .lag = 1min}, 10h + 1s);
  EXPECT_FALSE(core.superseded_by(10h + 1s));
}

TEST(history_core, a_server_that_has_just_lost_its_leader_votes_despite_a_recovery) {
  auto core = server_core();
  EXPECT_EQ(leaves_at(core, 100, 105, 100), 0);
  EXPECT_FALSE(core.superseded_by(105s));
}

TEST(history_core, an_adoption_counts_even_if_the_servers_clock_makes_it_look_old) {
  history_core core;
  core.observe({.of = {1, 0}}, 10h);
  for (const auto now : {10h + 5s, 10h + 10s}) {
    core.observe({.of = {2, 0}, .claim = 5, .claim_age = 1h, .is_adopted = true}, now);
    EXPECT_EQ(core.on_survey(now, now), event::none);
  }
  EXPECT_EQ(
      core.observe({.of = {2, 0}, .claim = 6, .claim_age = 1h, .is_adopted = true}, 10h + 11s),
      event::replaced);
}

TEST(history_core, neither_lag_nor_a_server_with_the_lost_writes_is_a_rollback) {
  history_core core;
  instant now = 1h;
  const auto see = [&](messages::log_mark log, milliseconds lag = 0s) {
    core.observe({.of = {1, 0}, .lag = lag, .log = log}, now += 1s);
    core.observe({.of = {1, 0}, .lag = lag, .log = log}, now += 2s);
    return core.on_survey(now, now);
  };
  EXPECT_EQ(see({90, 50, 1}), event::none);
  EXPECT_EQ(see({60, 50, 1}), event::none);
  EXPECT_EQ(see({49, 10, 7}), event::none);
  EXPECT_EQ(see({95, 70, 2}), event::rolled_back);
  EXPECT_EQ(see({90, 50, 1}, 1min), event::none);
  EXPECT_EQ(core.observe({.of = {1, 0}, .refuted_epoch = 0}, now), event::none);
  EXPECT_EQ(core.epoch(), 1U);
}

TEST(history_core, a_branch_that_is_gone_at_the_survey_causes_a_refetch_but_proves_no_rollback) {
  for (const messages::log_mark first : {messages::log_mark{70, 50, 1}, {70, 60, 2}}) {
    history_core core;
    core.observe({.of = {1, 0}, .log = {90, 50, 1}}, 1h);
    core.observe({.of = {1, 0}, .log = first, .refuted_epoch = 0}, 1h + 5s);
    core.observe({.of = {1, 0}, .log = {99, 95, 3}}, 1h + 6s);
    core.on_survey(1h + 6s, 1h + 6s);
    EXPECT_EQ(core.epoch(), 1U);
    const bool is_same_leader = first.term_start == 50;
    EXPECT_EQ(core.rolled_back_at() != instant(), is_same_leader);
  }
}

TEST(history_core, a_rollback_that_was_already_adopted_causes_a_refetch_but_no_notice) {
  for (const std::uint64_t claim : {5U, 80U}) {
    history_core core;
    core.observe({.of = {1, 0}, .claim = 5, .is_adopted = true, .log = {90, 50, 1}}, 1h);
    for (const auto now : {2h + 1s, 2h + 3s})
      core.observe({.of = {1, 0}, .claim = claim, .is_adopted = true, .log = {95, 70, 2}}, now);
    EXPECT_EQ(core.on_survey(2h + 3s, 2h + 3s), event::rolled_back);
    EXPECT_EQ(core.rolled_back_at() == instant(), claim == 80);
  }
}

TEST(history_core, a_survivor_without_a_quorum_has_not_run_beside_the_recovery) {
  auto core = server_core();
  core.observe({.of = {1, 0}, .claim = 5}, 1h);
  core.observe({.of = {2, 0}, .lag = 1s}, 1h + 1s);
  EXPECT_TRUE(core.ran_beside(5).empty());
  core.observe({.of = {2, 0}}, 1h + 2s);
  EXPECT_EQ(core.ran_beside(5).size(), 1U);
  EXPECT_TRUE(core.ran_beside(6).empty());
}

TEST(node_directory, a_renamed_node_is_no_clone_and_keeps_its_id) {
  node_directory nodes;
  nodes.set({"old", "id", "a:1"}, true);
  EXPECT_EQ(nodes.holder({"new", "id", "a:1"}), "");
  nodes.set({"new", "id", "a:1"}, true);
  nodes.set({"old", "id", "a:1"}, false);
  EXPECT_EQ(nodes.holder({"clone", "id", "b:1"}), "a:1");
  EXPECT_EQ(nodes.holder({"new", "id", ""}), "");  // an older release
}

TEST(node_directory, the_earlier_of_two_members_holds_their_id) {
  const node_claim first{"first", "id", "a:1"};
  const node_claim second{"second", "id", "b:1"};
  node_directory nodes;
  for (const auto& member : {first, second, first})  // the last is a change of tags
    nodes.set(member, true);
  EXPECT_EQ(nodes.holder(first), "");
  EXPECT_EQ(nodes.holder(second), "a:1");
  nodes.set(first, false);
  nodes.set(first, true);
  EXPECT_EQ(nodes.holder(first), "b:1");
  EXPECT_EQ(nodes.holder(second), "");
  nodes.set_configured({{"id", "a:2"}});
  EXPECT_EQ(nodes.holder(first), "");  // a voter is not cut off from Raft
  nodes.set(first, false);
  EXPECT_EQ(nodes.holder({"third", "id", "c:1"}), "b:1");
}

}  // namespace
}  // namespace troupe::actors::history::core_cases
