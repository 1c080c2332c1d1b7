// Shows autopilot_core the servers and carries out what it finds, while this server leads; answers
// operators' questions about the Raft servers and carries out what they ask. On a follower it only
// reports the servers' health as metrics.
#pragma once

#include <chrono>

#include "actors/cluster/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::autopilot {

struct autopilot_settings {
  state_reader_actor reader;                        // for the configuration
  m::AutopilotConfiguration first;                  // what the first leader writes down
  std::chrono::nanoseconds state_check_interval{};  // 0: states are not compared
};

autopilot_actor start(const node_context& node, autopilot_settings settings);

}  // namespace troupe::actors::autopilot
