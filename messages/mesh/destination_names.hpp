// How a sidecar and a terminating gateway name one address of a service-defaults Destination.
#pragma once

#include <algorithm>
#include <string>

#include <fmt/core.h>

#include "messages/mesh/proxy_config.pb.h"

namespace troupe::messages {

// Also the name of its cluster, on both sides.
inline std::string destination_sni(const ProxyConfig& config, const std::string& service,
                                   std::string address) {
  std::ranges::replace_if(
      address, [](char c) { return c == '.' || c == ':'; }, '-');
  return fmt::format("destination.{}.{}.default.{}.internal.{}", address, service,
                     config.datacenter(), config.trust_domain());
}

}  // namespace troupe::messages
