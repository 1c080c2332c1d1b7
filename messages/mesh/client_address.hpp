// How an API or ingress gateway learns a client's address, by the keys of its Proxy.Config.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include <google/protobuf/struct.pb.h>

namespace troupe::messages {

inline constexpr const char* trusted_hops_key = "envoy_gateway_trusted_hops";
inline constexpr const char* proxy_protocol_key = "envoy_gateway_proxy_protocol";

struct client_address_settings {
  // Unset: X-Forwarded-For and X-Forwarded-Proto are passed on as they arrive. 0 after an error.
  std::optional<std::uint32_t> trusted_hops;
  bool proxy_protocol = false;
  std::set<std::string> errors;
};

client_address_settings read_client_address(const google::protobuf::Struct& config);

}  // namespace troupe::messages
