// Cluster peering of a server, on the thread of the gRPC listeners.
#include <string>

#include "actors/peering/peering_actor.hpp"
#include "actors/peering/sync_sessions.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::agent {

void server_actors::start_peering() {
  auto& home = *host.threads.back();
  const auto* state = &data.storage.machine->state();
  const auto port = config.ports.grpc_tls;
  peering = host.own(actors::peering::spawn_peering(
      *host.system, home,
      {.self = {.id = data.id,
                .datacenter = config.datacenter,
                .wan_address =
                    port > 0 ? messages::host_port(config.advertise_addr_wan, std::to_string(port))
                             : std::string(),
                .connect_enabled = config.connect.enabled,
                .is_secondary = !data.is_primary(),
                .peering_enabled = peering_claim != nullptr},
       .state = state,
       .server = &view.leads,
       .raft_peer = raft.peer,
       .state_machine = raft.state_machine,
       .reader = readers.back().state_reader,
       .make_session = actors::peering::make_sync_factory(*host.system,
                                                          {.home = &home,
                                                           .state = state,
                                                           .catalog_followers = &catalog_followers,
                                                           .state_machine = raft.state_machine,
                                                           .raft_peer = raft.peer,
                                                           .datacenter = config.datacenter}),
       .new_uuid = random_uuid,
       .primary_datacenter = config.primary_datacenter,
       .replication_token =
           [own = security.tokens] { return own->get(actors::agent_token::replication); },
       .claim = peering_claim}));
  if (peering_claim)  // the routers take a missing handler for peering.enabled = false
    host.add_handler<actors::answerer::peering>(peering);
}

}  // namespace troupe::agent
