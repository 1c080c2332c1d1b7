// The addresses and ports that the agent has in its network namespace.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "actors/agent/registry/port_claims.hpp"
#include "actors/telemetry/conditions.hpp"
#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

std::vector<actors::port_claim> listener_claims_of(const agent_config& config);

// Calls `listen` with ::1 if the listener `name` of `ports` is on 0.0.0.0, for clients that resolve
// localhost to that. Never ::, which a firewall for IPv4 does not cover. A failure is only logged.
void add_ipv6_loopback(const agent_config& config, std::string_view name,
                       const std::function<messages::result<void>(const std::string&)>& listen);

// An actors::local_address_test. It sends no packet.
bool may_be_local_address(const std::string& host);

// Notices that an address which the agent binds or advertises has left the host's interfaces.
class address_watch {
 public:
  // It ignores those that are not local now, as behind NAT.
  explicit address_watch(const agent_config& config);

  std::vector<actors::condition> conditions() const;

 private:
  struct own_address {
    std::string_view setting;
    bool is_for_lan;
  };

  std::map<std::string, own_address> addresses_;
};

}  // namespace troupe::agent
