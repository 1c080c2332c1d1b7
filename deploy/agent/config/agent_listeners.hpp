// Finds listeners that cannot be opened, without opening any.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

struct planned_listener {
  static constexpr std::string_view unix_prefix = "unix://";

  std::string_view name;  // in `ports`
  std::string address;
  std::int32_t port;
  bool is_open;  // a TLS port without a certificate is not

  bool is_unix() const { return address.starts_with(unix_prefix); }
  bool is_ipv6() const { return address.find(':') != std::string::npos; }
  std::string unix_path() const { return address.substr(unix_prefix.size()); }
};

std::vector<planned_listener> planned_listeners(const agent_config& config);

// A gRPC port that cannot be opened, or would displace another listener, becomes -1 with a warning.
void close_unusable_grpc_ports(agent_config& config);

// Two listeners on one address and port, or a Unix socket that cannot exist.
messages::result<void> check_listeners(const agent_config& config);

// Conflicts that do not stop every start: with a port that is not open yet, or through IPv4 on
// [::].
std::vector<std::string> listener_warnings(const agent_config& config);

}  // namespace troupe::agent
