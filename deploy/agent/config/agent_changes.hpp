// What is different between two configurations of an agent, as far as a reload cannot apply it.
#pragma once

#include <string>
#include <vector>

#include "deploy/agent/config/agent_config.hpp"
#include "messages/agent/config.pb.h"

namespace troupe::agent {

// The keys ("ports.http") whose values differ and take effect at the next start only, in the order
// of config.proto. Keys without any effect are left out.
std::vector<std::string> changes_for_a_restart(const messages::Config& running,
                                               const messages::Config& wanted);

// Those keys, and the configured gRPC ports that the agent started without.
std::vector<std::string> restart_required(const agent_config& started, const agent_config& wanted);

// `started` with the reloadable settings of `wanted`.
agent_config after_reload(agent_config started, const agent_config& wanted);

}  // namespace troupe::agent
