// The writes of the CA and of node enrollment: validation, permissions and routing.
#pragma once

#include "actors/rpc/writes.hpp"

namespace troupe::actors {

template <>
struct command_rule<m::CaRootSet> : for_servers_only {};

template <>
struct command_rule<m::CaUpdate> : for_servers_only {};

template <>
struct command_rule<m::JoinTokenUse> : for_servers_only {};

}  // namespace troupe::actors
