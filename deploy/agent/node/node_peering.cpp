// Cluster peering of a server, on the thread of the gRPC listeners.
#include <string>

#include "actors/peering/peering_actor.hpp"
#include "actors/peering/sync_sessions.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::agent {

// Before the routers, which take an unregistered actor for peering.enabled = false.
void node::parts::start_peering() {
  auto& home = *threads.back();
  const auto* state = &storage.machine->state();
  const auto port = config.ports.grpc_tls;
  peering = caf::actor_cast<caf::actor>(supervisor.own(actors::peering::spawn_peering(
      *system, home,
      {.self = {.id = id,
                .datacenter = config.datacenter,
                .wan_address = port > 0 ? messages::host_port(config.addresses.advertise_wan,
                                                              std::to_string(port))
                                        : std::string(),
                .connect_enabled = config.connect_enabled,
                .is_secondary = !is_primary(),
                .peering_enabled = peering_claim != nullptr},
       .state = state,
       .server = &leads,
       .raft_peer = raft.peer,
       .state_machine = raft.state_machine,
       .reader = readers.back().state_reader,
       .make_session =
           actors::peering::make_sync_factory(*system, {.home = &home,
                                                        .state = state,
                                                        .catalog_followers = &catalog_followers,
                                                        .state_machine = raft.state_machine,
                                                        .raft_peer = raft.peer,
                                                        .datacenter = config.datacenter}),
       .new_uuid = random_uuid,
       .primary_datacenter = config.primary_datacenter,
       .replication_token = [own = tokens] { return own->get(actors::agent_token::replication); },
       .claim = peering_claim})));
}

}  // namespace troupe::agent
