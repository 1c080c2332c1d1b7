// Whether this user, in this sandbox, can write the agent's files and bind its addresses.
#pragma once

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

// Leaves no file behind. A port that this user listens on is no error: the old agent holds it.
messages::result<void> check_host_access(const agent_config& config);

}  // namespace troupe::agent
