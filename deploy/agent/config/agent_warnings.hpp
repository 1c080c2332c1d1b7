// Settings that contradict the agent's role or each other. Consul refuses most of them. Earlier
// releases started with them, so they are only warnings.
#pragma once

#include <string>
#include <vector>

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

std::vector<std::string> conflict_warnings(const agent_config& config);

}  // namespace troupe::agent
