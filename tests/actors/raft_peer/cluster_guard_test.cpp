#include "actors/raft_peer/cluster_guard.hpp"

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

TEST(cluster_guard, a_recovered_cluster_wins_over_servers_that_return) {
  EXPECT_EQ(admit({.id = 1, .generation = 1}, true, from_leader(1)),
            admission::sender_missed_recovery);
  EXPECT_EQ(admit({.id = 1}, true, from_candidate(1, 1)), admission::missed_recovery);
  EXPECT_EQ(admit({.id = 1}, true, from_leader(1, 1)), admission::refetch);
}

}  // namespace
}  // namespace troupe::actors::raft::cluster_guard_cases
