// Serves a link's frames as a troupe server would, by calls to a Consul server.
#pragma once

#include <memory>
#include <optional>

#include "actors/rpc/consul/exchange.hpp"
#include "actors/rpc/transport/link_directory.hpp"
#include "actors/rpc/transport/peer_link_actor.hpp"
#include "messages/cluster/restore.pb.h"

namespace troupe::actors::consul {

// `uses_tls` describes the streams of the links.
std::shared_ptr<const link::foreign_protocol> make_protocol(local_agent agent, bool uses_tls);

// Whether the last handshake with a Consul server has failed, since the previous call.
bool take_certificate_rejection();

// Fails if the agent follows Consul's servers, and they lack a field of the row.
m::result<void> check_storable(const std::string& datacenter, const Message& row);

// Restores a snapshot through the first server that can be reached. Unset: the agent does not
// follow Consul's servers. `link` has all but the server.
std::optional<m::result<void>> upload_snapshot(link::peer_link_needs link,
                                               const link::link_directory& servers,
                                               const m::RestoreArchive& request);

}  // namespace troupe::actors::consul
