// What the registry needs to know of the agent's network namespace to give each port one owner.
#pragma once

#include <string>
#include <vector>

#include "actors/agent/registry/port_claims.hpp"
#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

std::vector<actors::port_claim> listener_claims_of(const agent_config& config);

// An actors::local_address_test. It sends no packet.
bool may_be_local_address(const std::string& host);

}  // namespace troupe::agent
