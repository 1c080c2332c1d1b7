// Shows autopilot_core the servers and carries out what it finds, while this server leads; answers
// operators' questions about the Raft servers and carries out what they ask. On a follower it only
// reports the servers' health as metrics.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <caf/actor_system.hpp>

#include "actors/cluster/interface.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::autopilot {

struct autopilot_needs {
  std::string self;  // this server's id
  raft_servers_actor raft_peer;
  state_reader_actor reader;  // for the configuration
  gossip_member_actor pool;
  std::function<std::optional<distant_raft_peer_actor>(const std::string& id)> find_server;
  std::function<std::int64_t()> unix_now_ns;
  m::AutopilotConfiguration first;  // what the first leader writes down
  std::chrono::nanoseconds interval = std::chrono::seconds(2);
  std::chrono::nanoseconds state_check_interval{};  // 0: states are not compared
  metrics_registry* metrics = &process_metrics();
};

autopilot_actor spawn_autopilot(caf::actor_system& system, autopilot_needs needs);

}  // namespace troupe::actors::autopilot
