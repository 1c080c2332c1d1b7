// Three servers in virtual time, each with a disk that syncs one batch at a time.
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "actors/raft_peer/raft_core.hpp"
#include "storage/log/memory_raft_log.hpp"

namespace troupe::actors::raft::slow_disk_cases {
namespace {

using namespace std::chrono_literals;

struct server {
  storage::memory_raft_log disk;
  std::optional<raft_core> core;
  nanoseconds sync_time{};
  bool is_down = false;
  std::vector<raft_output> syncing;
  std::vector<raft_output> queued;
  time_point sync_began;

  bool leads() const { return !is_down && core->status().role == role_name::leader; }
  std::uint64_t term() const { return core->status().term.value; }
};

class three_servers {
 public:
  explicit three_servers(std::uint64_t seed = 1, nanoseconds election_timeout = 500ms)
      : random_(seed) {
    raft_options options;
    options.heartbeat_interval = election_timeout / 10;
    options.election_timeout_min = election_timeout;
    options.election_timeout_max = 2 * election_timeout;
    for (const auto* id : {"0", "1", "2"})
      options.configuration.add_servers()->set_id(id);
    for (std::size_t n = 0; n < servers_.size(); ++n) {
      options.self = {std::to_string(n)};
      servers_.at(n).core.emplace(options, messages::HardState{}, servers_.at(n).disk, random_,
                                  now_);
    }
    run(4s);
    while (!servers_.at(first_leader_).leads())
      ++first_leader_;
  }

  // 0 is the first leader.
  server& operator[](std::size_t n) { return servers_.at((first_leader_ + n) % servers_.size()); }
  int handovers() const { return handovers_; }
  void set_sync_times(nanoseconds leader, nanoseconds followers) {
    for (auto& one : servers_)
      one.sync_time = one.leads() ? leader : followers;
  }

  void cut(const server& from, const server& to) {
    cut_.emplace(from.core->self().value, to.core->self().value);
  }

  void stop_writing() { is_writing_ = false; }

  // With about twenty writes a second.
  void run(nanoseconds time) {
    for (const auto end = now_ + time; now_ < end; now_ += 5ms) {
      for (const auto& message : std::exchange(wire_, {}))
        servers_.at(std::stoul(message.to())).core->receive(message, now_);
      for (auto& one : servers_) {
        if (!one.is_down)
          step(one);
      }
    }
  }

 private:
  void step(server& one) {
    if (is_writing_ && random_() % 10 == 0) [[maybe_unused]]
      const auto proposed = one.core->propose("value");
    one.core->tick(now_);
    auto output = one.core->take_output(now_);
    handovers_ += output.hands_over_for_disk ? 1 : 0;
    send(output.messages_now);
    if (output.must_persist())
      one.queued.push_back(std::move(output));
    if (!one.syncing.empty() && now_ - one.sync_began < one.sync_time)
      return;
    for (const auto& write : std::exchange(one.syncing, std::exchange(one.queued, {}))) {
      one.disk.append(write.appended, write.hard_state);
      send(write.messages_once_durable);
      one.core->on_persisted(write.number, now_);
    }
    one.sync_began = now_;
  }

  void send(const std::vector<messages::RaftMessage>& all) {
    for (const auto& message : all) {
      if (!cut_.contains({message.from(), message.to()}))
        wire_.push_back(message);
    }
  }

  prng random_;
  time_point now_{50s};
  std::array<server, 3> servers_;
  std::vector<messages::RaftMessage> wire_;
  std::set<std::pair<std::string, std::string>> cut_;
  std::size_t first_leader_ = 0;
  int handovers_ = 0;
  bool is_writing_ = true;
};

TEST(slow_disk, a_stalled_leader_hands_over_once_and_catches_up_later) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    three_servers all(seed);
    const auto term = all[0].term();
    all.set_sync_times(1h, 20ms);
    all.run(1500ms);
    EXPECT_TRUE(all[1].leads() || all[2].leads()) << seed;
    all.run(10s);
    const auto committed = all[1].core->status().commit_index;
    all[0].sync_time = 0ms;
    all.run(1s);
    EXPECT_GE(all[0].core->status().durable_index, committed) << seed;
    EXPECT_EQ(all[0].term(), term + 1) << seed;
    EXPECT_EQ(all.handovers(), 1) << seed;
  }
}

TEST(slow_disk, a_stalled_leader_hands_over_to_followers_that_are_merely_slow) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    for (const auto sync : {250ms, 400ms, 600ms, 700ms, 1600ms}) {
      three_servers all(seed);
      const auto term = all[0].term() + 1;
      all.set_sync_times(1h, sync);
      all.run(1s + 9 * sync);
      EXPECT_TRUE(all[1].leads() || all[2].leads()) << seed << " " << sync.count();
      all.run(5s);
      EXPECT_EQ(all[1].term(), term) << seed << " " << sync.count();
    }
  }
}

TEST(slow_disk, a_stalled_leader_that_is_cut_off_from_one_follower_hands_over_to_the_other) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    three_servers all(seed);
    if (seed % 3 != 0)
      all.cut(all[0], all[2]);
    if (seed % 3 != 1)
      all.cut(all[2], all[0]);
    all.run(2s);
    all.set_sync_times(1h, 20ms);
    all.run(2s);
    EXPECT_TRUE(all[1].leads()) << seed;
    EXPECT_GT(all[1].core->status().commit_index, all[1].core->own_term_index()) << seed;
  }
}

TEST(slow_disk, a_disk_that_has_recovered_counts_as_fast_without_further_writes) {
  three_servers all;
  all[1].sync_time = 1h;
  all.run(10s);
  all[0].sync_time = 1h;
  all.run(2s);
  ASSERT_TRUE(all[0].leads());
  all.stop_writing();
  all[1].sync_time = 0ms;
  all.run(1500ms);
  EXPECT_TRUE(all[1].leads() || all[2].leads());
}

TEST(slow_disk, a_removal_keeps_no_quorum_that_needs_a_stalled_disk) {
  for (const std::size_t slow : {0U, 1U}) {
    for (const auto sync : {600ms, 60'000ms}) {
      three_servers all;
      all[2].is_down = true;
      all[slow].sync_time = sync;
      all.run(500ms);
      const auto last = all[0].core->status().last.index;
      all.run(2s);
      EXPECT_EQ(all[0].core->keeps_quorum_without(all[2].core->self(), {}, last), sync < 1s)
          << slow << " " << sync.count();
    }
  }
}

TEST(slow_disk, an_election_ends_although_a_vote_takes_longer_than_its_timeout) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    for (const auto sync : {300ms, 900ms, 2500ms}) {
      three_servers all(seed);
      all.set_sync_times(sync, sync);
      all.run(1s);
      all[0].is_down = true;
      all.run(4s + 8 * sync);  // allows for a split vote
      EXPECT_TRUE(all[1].leads() || all[2].leads()) << seed << " " << sync.count();
    }
  }
}

TEST(slow_disk, equally_slow_disks_cause_no_handover) {
  for (const auto sync : {100ms, 350ms, 500ms, 700ms, 1500ms, 4000ms, 60'000ms}) {
    three_servers all(sync.count());
    // The disks get out of step.
    all.set_sync_times(70ms, 110ms);
    all.run(1s);
    all.set_sync_times(sync, sync);
    all.run(20s);
    // The leader's recovers last.
    all.set_sync_times(sync, 0ms);
    all.run(300ms);
    all.set_sync_times(0ms, 0ms);
    all.run(2s);
    EXPECT_EQ(all.handovers(), 0) << sync.count();
    EXPECT_TRUE(all[0].leads()) << sync.count();
  }
}

TEST(slow_disk, a_short_stall_causes_no_handover_even_with_the_shortest_timeouts) {
  three_servers all(1, 100ms);
  all[0].sync_time = 1h;
  all.run(900ms);
  all[0].sync_time = 0ms;
  all.run(2s);
  EXPECT_EQ(all.handovers(), 0);
}

TEST(slow_disk, a_stalled_leader_stays_if_the_others_could_not_elect_one) {
  three_servers slow;
  slow[0].sync_time = slow[1].sync_time = 1h;
  slow.run(10s);
  EXPECT_TRUE(slow[0].leads());

  three_servers apart;
  apart.cut(apart[1], apart[2]);
  apart[0].sync_time = 1h;
  apart.run(10s);
  EXPECT_TRUE(apart[0].leads());

  three_servers short_of_one;
  short_of_one[0].sync_time = 1h;
  short_of_one.run(300ms);
  short_of_one[1].is_down = true;
  short_of_one.run(10s);
  EXPECT_TRUE(short_of_one[0].leads());
}

TEST(slow_disk, a_stalled_server_does_not_campaign) {
  three_servers all;
  all[1].sync_time = 1h;
  all.run(1500ms);
  all[0].is_down = all[2].is_down = true;
  all.run(3s);
  EXPECT_EQ(all[1].core->status().role, role_name::follower);
  all[1].sync_time = 0ms;
  all.run(2s);
  EXPECT_EQ(all[1].core->status().role, role_name::candidate);
}

TEST(slow_disk, nothing_piles_up_during_a_long_stall) {
  three_servers all;
  all[0].sync_time = 1h;
  all.run(5s);
  const auto queued = all[0].queued.size();
  all.run(10s);
  EXPECT_EQ(all[0].queued.size(), queued);
}

}  // namespace
}  // namespace troupe::actors::raft::slow_disk_cases
