// The state machine's watch over its volume: measures it, publishes the budget, and says what to
// reclaim next. space_core has the rules.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <variant>

#include "actors/cluster_view/state_space.hpp"
#include "actors/raft_peer/space_core.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/proposal.pb.h"
#include "storage/state_machine.hpp"

namespace troupe::actors::raft {

class space_keeper {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  using job = std::variant<std::monostate, messages::TakeSnapshot, messages::ReclaimSpace>;

  struct dependencies {
    std::filesystem::path directory;
    std::shared_ptr<storage::state_machine> machine;
    storage::raft_log_reader log;
    state_space* space = nullptr;
  };

  space_keeper(dependencies with, metrics_registry& metrics);

  // True: so much was written that it is time to measure.
  bool on_applied(std::size_t bytes);
  void measure();
  bool has_room_for(std::int64_t bytes) const { return !used_ || budget_.headroom >= bytes; }

  // After measure(), while no job runs. `wanted`: the space that a write waits for.
  job next_job(std::int64_t wanted, time_point now);
  // For a write that has found the disk full.
  messages::ReclaimSpace reclaim_all() const;
  // It has no room and no job, but has not given up: freed blocks can take a moment to show.
  bool is_undecided() const { return short_since_ && !with_.space->lacks_space; }
  // Each job ends with one of these.
  void on_reclaimed(const messages::SpaceReclaimed& report, time_point now);
  void on_snapshot(messages::log_index index);  // also of one that it has not asked for
  void on_snapshot_failed(time_point now);

 private:
  std::optional<disk_usage> read_usage() const;
  messages::ReclaimSpace reclaim_request() const;

  dependencies with_;
  gauge_metric* state_gauge_;
  gauge_metric* limit_gauge_;
  messages::log_index snapshot_;    // the newest that is known to be intact
  std::optional<disk_usage> used_;  // unset: the volume cannot be measured
  space_budget budget_;
  std::int64_t until_measurement_ = 0;
  std::uint64_t next_page_ = 0;  // of a release under way
  std::int64_t surplus_before_ = 0;
  time_point reclaim_began_;
  time_point reclaims_from_;         // after one that has freed little,
  std::int64_t futile_surplus_ = 0;  // unless there is more than this by now
  std::optional<time_point> short_since_;
  time_point snapshots_from_;
  time_point transfers_end_from_;
};

}  // namespace troupe::actors::raft
