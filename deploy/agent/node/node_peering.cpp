// Cluster peering of a server, on the thread of the gRPC listeners.
#include <string>

#include "actors/peering/peering_actor.hpp"
#include "actors/peering/sync_sessions.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::agent {

void server_actors::start_peering() {
  const auto context = host.context.on(*host.threads.back());
  const auto port = config.ports.grpc_tls;
  peering = actors::peering::start(
      context, {.self = {.id = data.id,
                         .datacenter = config.datacenter,
                         .wan_address = port > 0 ? messages::host_port(config.advertise_addr_wan,
                                                                       std::to_string(port))
                                                 : std::string(),
                         .connect_enabled = config.connect.enabled,
                         .is_secondary = !data.is_primary(),
                         .peering_enabled = peering_claim != nullptr},
                .reader = readers.back().state_reader,
                .make_session = actors::peering::make_sync_factory(context),
                .primary_datacenter = config.primary_datacenter,
                .replication_token =
                    [own = security.tokens] { return own->get(actors::agent_token::replication); },
                .claim = peering_claim});
}

}  // namespace troupe::agent
