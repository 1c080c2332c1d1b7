// When a server takes a snapshot of its state, and how much of the log stays behind it.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>

#include "actors/runtime/latest.hpp"
#include "messages/limits.hpp"

namespace troupe::actors::raft {

struct snapshot_rules {
  // One is taken once so many entries were applied since the last one, but not more often than once
  // an interval. space_core adds those that the log's size calls for.
  std::uint64_t threshold_entries = messages::limits::no_limit;
  std::chrono::nanoseconds interval_min = messages::limits::no_timeout;
  // Of those that it covers; fewer if they are large: see space_core.hpp.
  std::uint64_t trailing_entries = messages::limits::no_limit;
};

// A reload replaces them while the actors run.
using current_snapshot_rules = latest<snapshot_rules>;

inline std::shared_ptr<current_snapshot_rules> make_current(const snapshot_rules& rules = {}) {
  return std::make_shared<current_snapshot_rules>(std::make_shared<snapshot_rules>(rules));
}

}  // namespace troupe::actors::raft
