// The write of cluster peering. The leader's peering actor proposes it for users' requests.
#pragma once

#include "actors/rpc/writes.hpp"
#include "messages/peering/peering.pb.h"

namespace troupe::actors {

template <>
struct command_rule<m::PeeringWrite> : for_servers_only {};

}  // namespace troupe::actors
