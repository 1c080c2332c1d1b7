// The writes of intentions: validation, permissions and routing.
#pragma once

#include "actors/rpc/writes.hpp"

namespace troupe::actors {

template <>
struct command_rule<m::IntentionWrite> : for_servers_only {};

template <>
struct command_rule<m::ConnectionsObserved> : for_servers_only {};

template <>
struct command_rule<m::ObservedConnectionsClear> : for_servers_only {};

}  // namespace troupe::actors
