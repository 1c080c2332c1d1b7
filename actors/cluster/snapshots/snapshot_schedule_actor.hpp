// The actor `snapshot_schedule` of a server: while it leads, it drives a schedule_runner and
// reports to the log and the metrics.
#pragma once

#include <memory>

#include "actors/cluster/interface.hpp"
#include "actors/cluster/snapshots/schedule_runner.hpp"
#include "actors/runtime/bell.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::snapshots {

struct snapshot_schedule_settings {
  schedule_settings schedule;
  std::shared_ptr<const bell> end;  // rung: the one that is being written is given up
};

// Detached: it writes files.
void start_schedule(const node_context& node, snapshot_schedule_settings settings);

}  // namespace troupe::actors::snapshots
