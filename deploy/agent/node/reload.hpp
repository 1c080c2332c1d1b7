// What is asked of the node as a whole: to leave, and to read its configuration again. It owns the
// configuration as it is in force; it never starts or ends another actor.
//
// A reload applies services, checks, watches, tokens, limits, TLS files, when snapshots are taken
// and the log's level (agent_changes.cpp names each key). A configuration that is not valid, a TLS
// file that cannot be used, or a definition that the registry refuses, leaves all as it was; what
// needs a restart is named in one line of the log.
#pragma once

#include <functional>
#include <memory>

#include <caf/actor_system.hpp>

#include "actors/agent/interface.hpp"
#include "deploy/agent/config/agent_config.hpp"
#include "messages/ca/enrollment.pb.h"

namespace troupe::agent {

struct node_keeper_needs {
  agent_config config;  // as the agent was started
  actors::local_registry_actor registry;
  // All called on the actor's thread. Puts a new configuration in force, as far as that needs no
  // other actor.
  std::function<void(const agent_config&)> apply;
  std::function<messages::result<void>(const agent_config&)> load_tls;
  std::function<void(const messages::OwnCredentials&, const agent_config& current)> keep;
  std::function<void()> on_leave;    // returns once the node has left
  actors::access_rules access = {};  // null: everybody may do everything
};

// The services and checks that it names.
messages::ConfiguredDefinitions definitions_of(const agent_config& config);

// Detached: it reads files.
actors::node_actor spawn_node_keeper(caf::actor_system& system, node_keeper_needs needs);

}  // namespace troupe::agent
