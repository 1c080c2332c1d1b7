// The addresses and ports that the agent has in its network namespace.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/agent/registry/port_claims.hpp"
#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

std::vector<actors::port_claim> listener_claims_of(const agent_config& config);

// Calls `listen` with ::1 if the listener `name` of `ports` is on 0.0.0.0, for clients that resolve
// localhost to that. Never ::, which a firewall for IPv4 does not cover. A failure is only logged.
void add_ipv6_loopback(const agent_config& config, std::string_view name,
                       const std::function<messages::result<void>(const std::string&)>& listen);

// An actors::local_address_test. It sends no packet.
bool may_be_local_address(const std::string& host);

}  // namespace troupe::agent
