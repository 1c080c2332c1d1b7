// On every agent: surveys servers for actors/cluster_view/history, and acts on its decisions.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <caf/actor.hpp>

#include "actors/authorization/authorize.hpp"
#include "actors/cluster/interface.hpp"
#include "actors/cluster/monitor/server_survey.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/cluster_view/node_directory.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/rpc/transport/link_directory.hpp"

namespace troupe::actors::cluster_monitor {

struct dependencies {
  std::string datacenter;
  std::string node;
  std::string id;
  access_rules access;
  std::shared_ptr<const link::link_directory> servers;
  gossip_member_actor pool;
  std::function<std::size_t()> pool_members;
  // Of a server.
  leadership* server = nullptr;
  caf::actor raft_peer;
  caf::actor leader_duties;
  std::shared_ptr<node_directory> nodes;
  std::function<void(const server_survey&)> on_survey;  // may be unset
  // Sets the data aside, and restarts the process as a server of that history.
  std::function<void(m::history_id successor, const std::string& reason)> join;
  // Stops the agent. Set if it has just bootstrapped alone.
  std::function<void()> give_up;
};

cluster_monitor_actor spawn_cluster_monitor(caf::actor_system& system, dependencies given);

}  // namespace troupe::actors::cluster_monitor
