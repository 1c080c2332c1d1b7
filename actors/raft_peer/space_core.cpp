#include "actors/raft_peer/space_core.hpp"

#include <algorithm>
#include <cstdlib>

namespace troupe::actors::raft {

namespace {

constexpr std::int64_t unit_min = std::int64_t{64} << 10U;
constexpr std::int64_t unit_max = std::int64_t{32} << 20U;
constexpr std::int64_t units_per_volume = 32;
constexpr std::int64_t recovery_margin = std::int64_t{1} << 30U;
constexpr std::int64_t snapshot_overhead = std::int64_t{64} << 10U;  // beside the tables' pages
// The state, the snapshot that the log follows, and the next one.
constexpr std::int64_t copies = 3;

}  // namespace

space_budget budget_for(const disk_usage& used) {
  // The reserve counts twice: once it is held, and once it stays free for what cannot be refused.
  const auto free = used.available + used.reserve_held - (2 * used.reserve);
  const auto room = free + used.state_file + used.snapshot + used.older_snapshots +
                    used.pinned_snapshots + used.partial_snapshots + used.log_files;
  // A restore ends by freeing one set of tables, and the snapshot is of the other.
  const auto next_snapshot = std::abs(used.state - used.staged);

  space_budget budget;
  budget.unit = std::clamp(room / units_per_volume, unit_min, unit_max);
  budget.state_limit = std::max<std::int64_t>((room - (room / 8)) / copies, 1);
  budget.headroom = free - std::max<std::int64_t>(next_snapshot - used.partial_snapshots, 0);
  budget.spare = std::max<std::int64_t>(room - (copies * used.live()), 0);
  budget.segment = budget.unit / 2;
  budget.in_flight = budget.spare / (4 * space_per_logged_byte);
  if (budget.headroom < 0)  // writes come before followers that are behind
    return budget;
  // A follower that lacks more than the state's size is better served by a snapshot.
  budget.trailing = std::min(used.live() + (2 * budget.unit), budget.spare / 8);
  budget.recovery = std::min(used.live() + recovery_margin, budget.spare / 2);
  return budget;
}

reclaim_plan plan_reclaim(const disk_usage& used, const space_budget& budget, std::int64_t wanted) {
  const auto live = used.live();
  const auto left = budget.headroom - wanted;
  const bool is_tight = left < std::max(budget.spare / 4, budget.unit);
  const auto gain_min = budget.unit / (left < 0 ? 8 : 2);
  const auto snapshot_bytes = live + snapshot_overhead;
  // Without new entries, the next snapshot would equal the last.
  const auto snapshot_gain =
      used.log_applied == 0 ? 0 : used.snapshot + used.log_applied - snapshot_bytes;
  const bool snapshot_fits = used.available >= snapshot_bytes;
  // With twice the state between snapshots, they write at most half as much as the log.
  const auto snapshot_gain_min =
      std::min((2 * live) + (2 * budget.unit),
               is_tight ? std::max(left < 0 ? 0 : budget.spare / 8, gain_min) : INT64_MAX);
  return {
      .cuts_log = used.log_covered > budget.trailing + gain_min,
      .removes_snapshots = used.older_snapshots > (is_tight ? 0 : live + budget.unit),
      .releases_pages = used.state_file - live > (is_tight ? gain_min : live + budget.unit),
      .takes_snapshot = snapshot_fits && snapshot_gain >= snapshot_gain_min,
      .ends_transfers = used.pinned_snapshots > 0 && left < 0,
  };
}

}  // namespace troupe::actors::raft
