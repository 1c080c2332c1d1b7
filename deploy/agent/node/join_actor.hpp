// Joins a pool at the addresses it is given, until one responds, and again whenever the agent has
// lost its servers.
#pragma once

#include <functional>
#include <string>

#include "actors/gossip_member/interface.hpp"
#include "actors/runtime/node_context.hpp"
#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

struct join_order {
  actors::gossip_member_actor pool;
  std::string pool_name;  // "LAN" or "WAN"
  join_options options;   // with an address
  std::function<void()> joined;
  std::function<void(std::string)> gave_up;
  std::string own_name;  // in the pool
};

// Only the first join calls `joined` or gives up. Discovery runs on a worker of the context's
// thread.
caf::actor spawn_joining(const actors::node_context& node, join_order order);

}  // namespace troupe::agent
