// The actor `snapshot_schedule` of a server: while it leads, it drives a schedule_runner and
// reports to the log and the metrics.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <caf/actor_system.hpp>

#include "actors/cluster/interface.hpp"
#include "actors/cluster/snapshots/schedule_runner.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/runtime/bell.hpp"
#include "actors/telemetry/metrics.hpp"
#include "storage/state_machine.hpp"

namespace troupe::actors::snapshots {

struct snapshot_schedule_needs {
  schedule_settings schedule;
  std::string datacenter;
  std::shared_ptr<storage::state_machine> machine;
  raft_peer_actor raft_peer;
  std::function<std::int64_t()> unix_now_ns;
  std::shared_ptr<const bell> end;  // rung: the one that is being written is given up
  metrics_registry* metrics = &process_metrics();
};

snapshot_schedule_actor spawn_snapshot_schedule(caf::actor_system& system,
                                                snapshot_schedule_needs needs);

}  // namespace troupe::actors::snapshots
