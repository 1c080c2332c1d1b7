// Proxy.Expose, for health checks that the packet filter keeps from the application. The proxy does
// not frame HTTP, so a connection carries one request without a body. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/mesh/mesh_proxy/settings_core.hpp"

namespace troupe::actors::mesh_proxy {

struct exposed_path {
  socket_address bind;
  socket_address local;
  std::string path;
  std::optional<std::string> only_from;  // and from loopback addresses

  bool admits(const std::string& client_host) const;
};

std::vector<exposed_path> read_exposed_paths(const messages::ProxyConfig& config,
                                             const inbound_settings& inbound,
                                             std::vector<std::string>& warnings);

// Both are empty while more input is needed.
struct exposed_request {
  std::string forwarded = {};    // all that the application gets
  std::string_view status = {};  // of a refusal, such as "404 Not Found"
};

exposed_request read_exposed_request(std::string_view input, std::string_view path);

}  // namespace troupe::actors::mesh_proxy
