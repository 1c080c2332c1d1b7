// What an agent under Consul's servers does differently outside the router.
#pragma once

#include <optional>
#include <string>

#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/consul/request_table.hpp"
#include "actors/rpc/transport/link_directory.hpp"
#include "actors/rpc/transport/peer_link_actor.hpp"
#include "messages/cluster/restore.pb.h"

namespace troupe::actors::consul {

// Fails if the agent follows Consul's servers, and the oldest of them lacks a field of the row.
messages::result<void> check_storable(seen_state& seen, const link::link_directory& servers,
                                      const std::string& datacenter, const Message& row);

// Restores a snapshot through the first server that can be reached. Unset: the agent does not
// follow Consul's servers. `link` has all but the server.
std::optional<messages::result<void>> upload_snapshot(seen_state& seen, link::peer_link_needs link,
                                                      const link::link_directory& servers,
                                                      const messages::RestoreArchive& request);

}  // namespace troupe::actors::consul
