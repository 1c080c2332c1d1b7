// The actor `peering`: see README.md.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "actors/cluster_view/leadership.hpp"
#include "actors/net/client_hello.hpp"
#include "actors/peering/context.hpp"
#include "actors/peering/interface.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/runtime/io_thread.hpp"

namespace troupe::actors::peering {

struct peering_needs {
  local_server self;
  const storage::environment* state = nullptr;  // outlives the actor
  const leadership* server = nullptr;           // likewise
  raft_peer_actor raft_peer;
  state_machine_actor state_machine;
  state_reader_actor reader;
  sync_factory make_session;
  std::function<std::string()> new_uuid;
  std::string primary_datacenter;
  std::function<std::string()> replication_token;
  // The actor sets it while it runs. The listener, on the same thread, offers it every connection.
  // Null if peering is disabled.
  std::shared_ptr<net::socket_claim> claim;
};

peering_actor spawn_peering(caf::actor_system& system, io_thread& home, peering_needs needs);

}  // namespace troupe::actors::peering
