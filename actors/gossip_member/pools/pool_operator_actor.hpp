// What an operator asks of this node's pools, where it concerns more than one of them or needs a
// look at the members first: joins, forced leaves, keyrings, the map of all datacenters, events
// from other nodes. It keeps nothing and decides nothing about members: the pools do.
#pragma once

#include "actors/gossip_member/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::pools {

// `wan` is null on a client agent.
pool_operator_actor start(const node_context& node, gossip_member_actor wan);

}  // namespace troupe::actors::pools
