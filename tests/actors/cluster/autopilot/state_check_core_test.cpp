#include "actors/cluster/autopilot/state_check_core.hpp"

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace troupe::actors::autopilot::state_check_core_cases {
namespace {

using namespace std::chrono_literals;

class state_check_test : public ::testing::Test {
 protected:
  state_check_test() {
    facts.leader.set_cluster_id_committed(true);
    for (const auto* id : {"s1", "s2", "s3"}) {
      auto& one = facts.servers.emplace_back();
      one.server.set_id(id);
      one.raft = facts.leader;
    }
  }
  messages::Command next() { return core.next(facts, now).value_or(messages::Command()); }
  messages::RaftStatus& status(std::size_t server) { return facts.servers[server].raft.value(); }
  // An empty digest: that server has not reported.
  void check_with(const std::vector<std::string>& digests, std::uint64_t duration_ms = 0) {
    now += 5s;
    ASSERT_TRUE(next().has_state_check());
    core.started(++index, now);
    for (std::size_t i = 0; i < digests.size(); ++i) {
      if (digests[i].empty())
        continue;
      auto& hash = *status(i).mutable_state_hash();
      hash.set_index(index);
      hash.set_digest(digests[i]);
      hash.set_duration_ms(duration_ms);
    }
  }

  judged_facts facts;
  state_check_core::time_point now;
  state_check_core core{5s, now};
  std::uint64_t index = 10;
};

TEST_F(state_check_test, no_check_starts_before_the_cluster_has_an_id) {
  facts.leader.set_cluster_id_committed(false);
  now += 1h;
  EXPECT_FALSE(core.next(facts, now));
  facts.leader.set_cluster_id_committed(true);
  EXPECT_TRUE(next().has_state_check());
}

TEST_F(state_check_test, equal_hashes_need_no_verdict) {
  EXPECT_FALSE(core.next(facts, now));
  check_with({"a", "a", "a"});
  EXPECT_FALSE(core.next(facts, now));
  EXPECT_EQ(core.comparisons(), 1U);
}

TEST_F(state_check_test, the_minority_has_diverged_until_it_restarts) {
  check_with({"b", "a", "a"});
  const auto verdict = next().state_check().verdict();
  ASSERT_EQ(verdict.diverged_size(), 1);
  EXPECT_EQ(verdict.diverged(0).id(), "s1");
  EXPECT_FALSE(verdict.no_majority());
  EXPECT_TRUE(core.has_diverged(facts.servers[0]));
  EXPECT_FALSE(core.has_diverged(facts.servers[1]));
  status(0).set_process(2);
  EXPECT_FALSE(core.has_diverged(facts.servers[0]));
}

TEST_F(state_check_test, nobody_is_repaired_without_a_majority_of_all_voters) {
  check_with({"a", "b", ""});
  EXPECT_FALSE(core.next(facts, now));
  now += 10s;
  EXPECT_TRUE(next().state_check().verdict().no_majority());
}

TEST_F(state_check_test, servers_without_a_vote_make_no_majority) {
  facts.servers[1].server.set_non_voter(true);
  facts.servers[2].server.set_non_voter(true);
  check_with({"a", "b", "b"});
  EXPECT_EQ(next().state_check().verdict().diverged_size(), 2);
  EXPECT_FALSE(core.has_diverged(facts.servers[0]));
}

TEST_F(state_check_test, another_version_is_not_compared) {
  status(2).set_version("99.0.0");
  check_with({"a", "a", "b"});
  EXPECT_FALSE(core.next(facts, now));
}

TEST_F(state_check_test, a_slow_hash_lengthens_the_pause) {
  check_with({"a", "a", "a"}, 1000);
  EXPECT_FALSE(core.next(facts, now));
  now += 99s;
  EXPECT_FALSE(core.next(facts, now));
  now += 1s;
  EXPECT_TRUE(next().has_state_check());
}

}  // namespace
}  // namespace troupe::actors::autopilot::state_check_core_cases
