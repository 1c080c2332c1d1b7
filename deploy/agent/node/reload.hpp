// What is asked of the node as a whole: to leave, and to read its configuration again. It owns the
// configuration as it is in force; it never starts or ends another actor.
//
// A reload applies the keys that agent_changes.cpp lists. An invalid configuration, an unusable TLS
// file, or a definition that the registry refuses, leaves all as it was. What needs a restart is
// logged and returned.
#pragma once

#include <functional>

#include "actors/agent/interface.hpp"
#include "actors/runtime/node_context.hpp"
#include "deploy/agent/config/agent_config.hpp"
#include "messages/ca/enrollment.pb.h"

namespace troupe::agent {

struct node_keeper_settings {
  agent_config config;  // as the agent was started
  actors::local_registry_actor registry;
  // All called on the actor's thread. Puts a new configuration in force, as far as that needs no
  // other actor.
  std::function<void(const agent_config&)> apply;
  std::function<messages::result<void>(const agent_config&)> load_tls;
  std::function<void(const messages::OwnCredentials&, const agent_config& current)> keep;
  std::function<messages::result<void>()> on_leave;  // returns once the node has left
};

// What the registry takes from it.
messages::ConfiguredDefinitions definitions_of(const agent_config& config);

// Detached: it reads files.
actors::node_actor start_node_keeper(const actors::node_context& node,
                                     node_keeper_settings settings);

}  // namespace troupe::agent
