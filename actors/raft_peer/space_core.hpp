// How a server divides its volume among the state, its snapshots and the log, and what it reclaims
// next. Pure. All numbers are bytes; README.md has the invariants.
#pragma once

#include <cstdint>

namespace troupe::actors::raft {

struct disk_usage {
  std::int64_t available = 0;     // on the volume
  std::int64_t reserve = 0;       // the size that the disk reserve should have
  std::int64_t reserve_held = 0;  // and has
  std::int64_t state = 0;         // the pages of the tables in use
  std::int64_t staged = 0;        // those of a restore under way
  std::int64_t state_file = 0;    // with its free pages
  std::int64_t snapshot = 0;      // the newest
  std::int64_t older_snapshots = 0;
  std::int64_t pinned_snapshots = 0;   // older ones that are being sent
  std::int64_t partial_snapshots = 0;  // being taken, received, saved or restored
  std::int64_t log_files = 0;
  std::int64_t log_covered = 0;    // the entries up to the snapshot
  std::int64_t log_applied = 0;    // those after it that are applied
  std::int64_t log_unapplied = 0;  // the rest

  std::int64_t live() const { return state + staged; }
  // What can go without a new snapshot.
  std::int64_t surplus() const {
    return state_file - live() + older_snapshots + pinned_snapshots + log_covered;
  }
};

struct space_budget {
  std::int64_t unit = 0;         // the scale of all constants, so that they suit a small volume
  std::int64_t state_limit = 0;  // leaves room for two snapshots and a log
  std::int64_t headroom = 0;     // what can be written before the next snapshot no longer fits
  std::int64_t spare = 0;        // the headroom if everything were reclaimed
  std::int64_t segment = 0;      // of the log
  std::int64_t trailing = 0;     // of the log before the snapshot
  std::int64_t recovery = 0;     // the same, while a follower recovers from a snapshot
  std::int64_t in_flight = 0;    // of the leader's unapplied writes
};

space_budget budget_for(const disk_usage& used);

// An entry takes its size in the log, and perhaps again in the state and in the next snapshot.
inline constexpr std::int64_t space_per_logged_byte = 3;

struct reclaim_plan {
  bool cuts_log = false;
  bool removes_snapshots = false;
  bool releases_pages = false;
  // These two are dearer, and are for when the others have not helped.
  bool takes_snapshot = false;
  bool ends_transfers = false;

  bool has_cheap_step() const { return cuts_log || removes_snapshots || releases_pages; }
};

// `wanted`: the space that a write waits for.
reclaim_plan plan_reclaim(const disk_usage& used, const space_budget& budget, std::int64_t wanted);

}  // namespace troupe::actors::raft
