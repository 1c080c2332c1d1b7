// What a declaration cannot express: rules between settings, and values that are derived from
// several. make_agent_config() runs these steps in this order. All fail with errc::bad_request.
#pragma once

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

// -- agent_config_servers.cpp
messages::result<void> take_bootstrap(agent_config& to);
messages::result<void> take_replicates(agent_config& to);
messages::result<void> take_saved_snapshots(agent_config& to);

// -- agent_config_security.cpp
messages::result<void> take_tls(agent_config& to);
messages::result<void> take_acl(agent_config& to);
messages::result<void> take_audit(agent_config& out);
messages::result<void> check_external_checks(agent_config& config);

// -- agent_config_ports.cpp, agent_config_mesh.cpp and agent_config_addresses.cpp
messages::result<void> take_ports(agent_config& to);
messages::result<void> take_bootstrap_entries(agent_config& to);
messages::result<void> take_addresses(agent_config& to);

}  // namespace troupe::agent
