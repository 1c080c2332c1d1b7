// `troupe validate`: everything that the agent checks when it starts, without starting it.
#pragma once

#include <string>
#include <vector>

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

// In the data directory. Before a migration, it is still there.
enum class consul_state : bool { refused, allowed };

// It may run before the host is set up, so what depends on the host is only a warning: TLS files,
// directories, users and groups. Secrets must be readable, for their values are checked.
messages::result<agent_config> preflight(const std::vector<std::string>& paths,
                                         const std::string& format,
                                         consul_state found = consul_state::refused);

// For an agent that is about to start as this user, so what depends on the host is an error. It
// changes nothing, and leaves the data and the ports to an agent that is still running.
messages::result<void> preflight_start(agent_config config);

// The lists that are checked only when their part starts: services, checks, recursors and networks.
messages::result<void> preflight_lists(agent_config config);

}  // namespace troupe::agent
