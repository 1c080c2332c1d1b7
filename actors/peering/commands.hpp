// The write of cluster peering. Users' requests reach the leader's peering actor, which proposes it.
#pragma once

#include "actors/rpc/writes.hpp"

namespace troupe::actors {

template <>
struct command_rule<m::PeeringWrite> : for_servers_only {};

}  // namespace troupe::actors
