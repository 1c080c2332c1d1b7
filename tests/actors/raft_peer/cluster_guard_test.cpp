#include "actors/raft_peer/cluster_guard.hpp"

#include <chrono>
#include <cstdint>

#include <gtest/gtest.h>

namespace troupe::actors::raft::cluster_guard_cases {
namespace {

messages::RaftMessage from_leader(std::uint64_t id, std::uint32_t generation = 0) {
  messages::RaftMessage message;
  message.set_cluster_id(id);
  message.set_generation(generation);
  message.mutable_append_entries();
  return message;
}

messages::RaftMessage from_candidate(std::uint64_t id, std::uint32_t generation = 0) {
  auto message = from_leader(id, generation);
  message.mutable_request_vote();
  return message;
}

TEST(cluster_guard, rejects_another_cluster_even_without_a_log) {
  for (const bool has_log : {true, false}) {
    EXPECT_EQ(admit({.id = 1}, has_log, from_leader(2)), admission::other_cluster);
    EXPECT_EQ(admit({.id = 1}, has_log, from_candidate(2)), admission::other_cluster);
    EXPECT_EQ(admit({.id = 1}, has_log, from_leader(2, 5)), admission::other_cluster);
    EXPECT_EQ(admit({.id = 1}, has_log, from_leader(1)), admission::accept);
  }
}

TEST(cluster_guard, accepts_peers_without_an_id_during_an_upgrade) {
  EXPECT_EQ(admit({.id = 1}, true, from_leader(0)), admission::accept);
  EXPECT_EQ(admit({}, true, from_leader(1)), admission::accept);
}

TEST(cluster_guard, an_empty_server_takes_the_id_of_a_leader_only) {
  EXPECT_EQ(admit({}, false, from_leader(1)), admission::adopt);
  EXPECT_EQ(admit({}, false, from_candidate(1)), admission::accept);
  EXPECT_EQ(admit({.id = 1}, false, from_leader(1, 1)), admission::adopt);
}

TEST(cluster_guard, no_message_crosses_a_recovery) {
  EXPECT_EQ(admit({.id = 1, .generation = 1}, true, from_candidate(1)),
            admission::sender_missed_recovery);
  EXPECT_EQ(admit({.id = 1, .generation = 1}, true, from_leader(1)), admission::conflict);
  EXPECT_EQ(admit({.id = 1}, true, from_candidate(1, 1)), admission::missed_recovery);
  EXPECT_EQ(admit({.id = 1}, true, from_leader(1, 1)), admission::recovered_leader);
}

TEST(cluster_guard, a_rejected_generation_stays_rejected_even_without_a_log) {
  const storage::cluster_identity own{.id = 1, .rejected_generation = 1};
  for (const bool has_log : {true, false}) {
    EXPECT_EQ(admit(own, has_log, from_leader(1, 1)), admission::conflict);
    EXPECT_EQ(admit(own, has_log, from_leader(1)), admission::accept);
  }
  EXPECT_EQ(admit(own, true, from_leader(1, 2)), admission::recovered_leader);
}

using verdict = recovery_claim::verdict;

// One message a second, from `first` to `last`. Only the last may decide.
verdict claim_during(recovery_claim& claim, int first, int last, int quorum_at, int timeout = 1) {
  using std::chrono::seconds;
  const auto observe = [&](int now) {
    return claim.observe(time_point(seconds{now}), time_point(seconds{quorum_at}),
                         seconds{timeout});
  };
  for (int now = first; now < last; ++now)
    EXPECT_EQ(observe(now), verdict::undecided) << now;
  return observe(last);
}

TEST(recovery_claim, holds_after_ten_election_timeouts_despite_a_delayed_heartbeat) {
  recovery_claim claim;
  EXPECT_EQ(claim_during(claim, 100, 110, 100), verdict::quorum_is_lost);
  EXPECT_EQ(claim_during(claim, 200, 230, 200, 3), verdict::quorum_is_lost);
}

TEST(recovery_claim, is_refuted_by_an_election_at_any_time_of_the_wait) {
  for (int elected = 102; elected <= 110; ++elected) {
    recovery_claim claim;
    EXPECT_EQ(claim_during(claim, 100, elected - 1, 0), verdict::undecided);
    EXPECT_EQ(claim_during(claim, elected, elected, elected), verdict::quorum_is_live);
  }
}

TEST(recovery_claim, starts_over_after_a_pause) {
  recovery_claim claim;
  EXPECT_EQ(claim_during(claim, 100, 109, 100), verdict::undecided);
  EXPECT_EQ(claim_during(claim, 160, 170, 150), verdict::quorum_is_lost);
}

}  // namespace
}  // namespace troupe::actors::raft::cluster_guard_cases
