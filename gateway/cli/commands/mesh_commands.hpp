// The commands that set up and diagnose proxies, and that peer clusters.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/cli/command.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

// What `connect envoy` needs from the agent's own code.
struct host_network {
  // Evaluates a go-sockaddr template.
  std::function<messages::result<std::string>(std::string_view text)> expand;
  std::function<std::vector<std::string>()> addresses;
};

std::vector<command> envoy_commands(const host_network& host);
std::vector<command> expose_commands();
std::vector<command> peering_commands();
std::vector<command> redirect_commands();
std::vector<command> troubleshoot_commands();

}  // namespace troupe::gateway::cli
