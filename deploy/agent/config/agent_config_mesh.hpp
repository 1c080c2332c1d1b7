// The settings of the service mesh. Both steps fail with errc::bad_request.
#pragma once

#include "actors/agent/registry/sidecar.hpp"
#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

messages::result<void> take_mesh(const messages::Config& from, agent_config& to);
// config_entries.bootstrap, after the node's role and datacenter are known.
messages::result<void> take_bootstrap_entries(const messages::Config& from, agent_config& to);

actors::port_range sidecar_ports_of(const messages::Config& given);

}  // namespace troupe::agent
