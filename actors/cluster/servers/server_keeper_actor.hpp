// Carries out what server_list, first_servers and server_changes decide: tells the links of the
// servers, begins a fresh datacenter, and changes the Raft configuration while this server leads.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <caf/actor_system.hpp>

#include "actors/cluster/interface.hpp"
#include "actors/cluster_view/bootstrap_wait.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/runtime/latest.hpp"
#include "messages/cluster/link.pb.h"

namespace troupe::actors::servers {

struct server_keeper_needs {
  std::string self;  // this node's id
  std::string datacenter;
  gossip_member_actor pool;
  std::function<void(const m::KnownServers&)> tell_links;
  // -- of a server; null and unset on a client agent
  raft_servers_actor raft_peer = {};
  std::function<std::optional<distant_raft_peer_actor>(const std::string& id)> find_server = {};
  // Restarts the process. Set if this server has a snapshot to start from.
  std::function<void()> import_snapshot = {};
  // The keeper writes it. It holds null once this server has belonged to a cluster.
  std::shared_ptr<latest<bootstrap_wait>> wait = {};
  // Of a -dev server. Restarts the process without its Raft data, to join that gossip address.
  std::function<void(const std::string& address)> yield = {};
  bool elects_itself_later = false;  // unless it finds a cluster
};

server_keeper_actor spawn_server_keeper(caf::actor_system& system, server_keeper_needs needs);

}  // namespace troupe::actors::servers
