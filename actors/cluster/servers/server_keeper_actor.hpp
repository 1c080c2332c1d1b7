// Carries out what server_list, first_servers and server_changes decide: tells the links of the
// servers, begins a fresh datacenter, and changes the Raft configuration while this server leads.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "actors/cluster/interface.hpp"
#include "actors/cluster_view/bootstrap_wait.hpp"
#include "actors/runtime/latest.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/cluster/link.pb.h"

namespace troupe::actors::servers {

struct server_keeper_settings {
  std::function<void(const m::KnownServers&)> tell_links;
  // -- of a server; null and unset on a client agent
  // Restarts the process. Set if this server has a snapshot to start from.
  std::function<void()> import_snapshot = {};
  // The keeper writes it. It holds null once this server has belonged to a cluster.
  std::shared_ptr<latest<bootstrap_wait>> wait = {};
  // Of a -dev server. Restarts the process without its Raft data, to join that gossip address.
  std::function<void(const std::string& address)> yield = {};
  bool elects_itself_later = false;  // unless it finds a cluster
};

void start(const node_context& node, server_keeper_settings settings);

}  // namespace troupe::actors::servers
