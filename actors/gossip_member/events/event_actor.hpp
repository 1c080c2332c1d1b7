// The user events that concern this agent. It fires them into the pool, and keeps the latest that
// came out of it and are meant for this agent, in memory alone. It acts on none itself.
#pragma once

#include <functional>
#include <string>

#include "actors/agent/interface.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::events {

struct event_settings {
  local_registry_actor registry;  // knows the services that events are filtered by
  // Gets what `exec` asks this node for, as its event's payload, once; null: nothing is run here.
  std::function<void(std::string)> run_job = nullptr;
};

event_actor start(const node_context& node, event_settings settings);

}  // namespace troupe::actors::events
