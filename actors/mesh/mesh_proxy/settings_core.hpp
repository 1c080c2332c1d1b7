// What a ProxyConfig asks of the built-in proxy, and which of it the proxy cannot do. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/mesh/mesh_proxy/ejection_policy.hpp"
#include "actors/mesh/mesh_proxy/socket_address.hpp"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::actors::mesh_proxy {

// In both, a refusal says why the listener must stay closed. Zero limits and timeouts mean none.
// A mesh gateway's listeners have inbound settings too.
struct inbound_settings {
  std::vector<socket_address> binds;  // a sidecar has at most one
  socket_address local_service;
  std::chrono::milliseconds handshake_timeout{10'000};
  std::chrono::milliseconds connect_timeout{5'000};
  std::chrono::milliseconds idle_timeout{0};
  std::size_t connections_max = 0;
  std::string refusal;
};

struct upstream_settings {
  int index = 0;  // in ProxyConfig.upstreams
  std::string name;
  socket_address bind;
  std::chrono::milliseconds connect_timeout{0};  // zero: the target's
  ejection_policy ejection;
  std::chrono::milliseconds idle_timeout{0};
  std::size_t connections_max = 0;
  std::string refusal;
  std::string problem;  // why some of its instances are not known
};

// Of a transparent proxy's listener.
struct outbound_settings {
  socket_address bind{.host = "127.0.0.1", .port = 15'001};
  std::string refusal;
};

struct proxy_settings {
  bool is_gateway = false;
  inbound_settings inbound;
  std::vector<upstream_settings> upstreams;  // those with a listener
  outbound_settings outbound;
  std::chrono::milliseconds unacknowledged_timeout{30'000};
  bool audits = false;
  bool reports_traffic = false;
  std::string access_log;  // "stdout", "stderr" or a path; empty: none
  bool logs_failed_handshakes = true;
  std::optional<socket_address> metrics_bind;
  std::vector<std::string> warnings;
};

proxy_settings read_settings(const messages::ProxyConfig& config, bool is_hosted,
                             bool is_transparent = false);
// All but its listener's address.
upstream_settings read_upstream(const messages::ProxyConfig& config, int index,
                                const proxy_settings& proxy, std::vector<std::string>& warnings);

// "host:port", "[::1]:port" or ":port".
std::optional<socket_address> parse_socket_address(std::string_view text);

}  // namespace troupe::actors::mesh_proxy
