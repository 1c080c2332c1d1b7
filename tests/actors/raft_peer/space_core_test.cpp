#include "actors/raft_peer/space_core.hpp"

#include <algorithm>
#include <random>
#include <utility>

#include <gtest/gtest.h>

namespace troupe::actors::raft::space_cases {
namespace {

constexpr std::int64_t mib = std::int64_t{1} << 20U;

// Completes the files' sizes, on a volume that has nothing else.
disk_usage on_volume(std::int64_t size, disk_usage used) {
  used.reserve = used.reserve_held = std::min(16 * mib, size / 16);
  used.state_file = std::max(used.state_file, used.live());
  used.log_files = used.log_covered + used.log_applied + used.log_unapplied;
  used.available = size - used.reserve_held - used.state_file - used.snapshot -
                   used.older_snapshots - used.pinned_snapshots - used.partial_snapshots -
                   used.log_files;
  return used;
}

reclaim_plan plan_for(const disk_usage& used) {
  return plan_reclaim(used, budget_for(used), 0);
}

TEST(space_core, the_state_limit_does_not_depend_on_what_can_be_reclaimed) {
  const auto limit = budget_for(on_volume(256 * mib, {})).state_limit;
  EXPECT_GT(limit, 64 * mib) << "0.13.0 needed four times the state";
  const auto crowded = on_volume(256 * mib, {.state = 2 * mib,
                                             .state_file = 60 * mib,
                                             .older_snapshots = 30 * mib,
                                             .log_applied = 140 * mib});
  EXPECT_EQ(budget_for(crowded).state_limit, limit);
  auto shared = crowded;
  shared.available -= 9 * mib;
  EXPECT_LT(budget_for(shared).state_limit, limit);
}

TEST(space_core, a_snapshot_is_due_once_the_log_is_twice_the_state) {
  const auto after = [](std::int64_t logged) {
    return plan_for(on_volume(100'000 * mib,
                              {.state = 500 * mib, .snapshot = 500 * mib, .log_applied = logged}));
  };
  EXPECT_FALSE(after(1000 * mib).takes_snapshot);
  EXPECT_TRUE(after(1065 * mib).takes_snapshot);
}

TEST(space_core, a_snapshot_that_cannot_fit_is_not_attempted) {
  const auto used = on_volume(256 * mib, {.state = 100 * mib, .log_applied = 100 * mib});
  EXPECT_LT(budget_for(used).headroom, 0);
  EXPECT_FALSE(plan_for(used).takes_snapshot);
}

// A write waits for these jobs.
TEST(space_core, a_shortage_does_not_repeat_the_last_snapshot) {
  auto used = on_volume(64 * mib, {.state = 70'000, .snapshot = 200'000});
  used.available = 3 * mib;
  EXPECT_LT(budget_for(used).headroom, 0);
  EXPECT_FALSE(plan_for(used).takes_snapshot);
}

TEST(space_core, followers_lose_their_log_and_transfers_only_to_a_shortage) {
  auto used =
      on_volume(256 * mib, {.state = 40 * mib, .snapshot = 40 * mib, .pinned_snapshots = 40 * mib});
  EXPECT_GT(budget_for(used).recovery, budget_for(used).trailing);
  EXPECT_GT(budget_for(used).trailing, 0);
  EXPECT_FALSE(plan_for(used).ends_transfers);
  used.available -= 70 * mib;
  EXPECT_EQ(budget_for(used).recovery + budget_for(used).trailing, 0);
  EXPECT_TRUE(plan_for(used).ends_transfers);
}

// The bound of reference/sizing.md, from any usage that a volume can have.
TEST(space_core, reclaiming_ends_within_the_bound_and_with_room_for_a_snapshot) {
  std::mt19937_64 random(1);
  for (int run = 0; run < 20'000; ++run) {
    const auto size = (32 * mib) << (random() % 12);
    const auto state =
        static_cast<std::int64_t>(random() % budget_for(on_volume(size, {})).state_limit) >>
        (random() % 8);
    auto left = size - (size / 16) - (2 * state) - mib;
    const auto share = [&] {
      const auto bytes = static_cast<std::int64_t>(random() % left) >> (random() % 3);
      left -= bytes;
      return bytes;
    };
    auto used = on_volume(size, {.state = state,
                                 .state_file = state + share(),
                                 .snapshot = share(),
                                 .older_snapshots = share(),
                                 .log_covered = share(),
                                 .log_applied = share()});
    for (int steps = 0;; ++steps) {
      ASSERT_LT(steps, 5) << "run " << run;
      const auto plan = plan_for(used);
      if (plan.has_cheap_step()) {
        used.log_covered = std::min(used.log_covered, budget_for(used).trailing);
        used.older_snapshots = plan.removes_snapshots ? 0 : used.older_snapshots;
        used.state_file = plan.releases_pages ? state : used.state_file;
      } else if (plan.takes_snapshot) {
        used.older_snapshots = std::exchange(used.snapshot, state);
        used.log_covered += std::exchange(used.log_applied, 0);
      } else {
        break;
      }
      used = on_volume(size, used);
    }
    ASSERT_LE(size - used.available, (7 * state) + std::min(256 * mib, size / 3)) << "run " << run;
    ASSERT_GE(budget_for(used).headroom, 0) << "run " << run;
  }
}

}  // namespace
}  // namespace troupe::actors::raft::space_cases
