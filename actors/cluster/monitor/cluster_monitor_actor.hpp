// On every agent: surveys servers for actors/cluster_view/history, and acts on its decisions.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <caf/actor.hpp>

#include "actors/cluster/interface.hpp"
#include "actors/cluster/monitor/server_survey.hpp"
#include "actors/cluster_view/node_directory.hpp"
#include "actors/rpc/transport/link_directory.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::cluster_monitor {

struct monitor_settings {
  std::shared_ptr<const link::link_directory> servers;
  // Of a server.
  caf::actor leader_duties;
  std::shared_ptr<node_directory> nodes;
  std::function<void(const server_survey&)> on_survey;  // may be unset
  // Sets the data aside, and restarts the process as a server of that history.
  std::function<void(m::history_id successor, const std::string& reason)> join;
  // Stops the agent. Set if it has just bootstrapped alone.
  std::function<void()> give_up;
};

cluster_monitor_actor start(const node_context& node, monitor_settings settings);

}  // namespace troupe::actors::cluster_monitor
