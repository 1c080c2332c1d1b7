// What an agent with a certificate of the datacenter's CA does before it starts.
#pragma once

#include "deploy/agent/config/agent_config.hpp"
#include "deploy/agent/enrollment/enrollment.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

// Obtains a certificate where one is needed, and returns the configuration to start with: with what
// the servers share, the servers last known, and the permission to bootstrap. Any other agent gets
// `config` back. Fails with a line for the operator.
messages::result<agent_config> prepare_enrolled_start(agent_config config,
                                                      const enrollment_pause& wait);

}  // namespace troupe::agent
