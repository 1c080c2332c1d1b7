// How an API or ingress gateway learns a client's address, by the keys of its Proxy.Config.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include <google/protobuf/struct.pb.h>

namespace troupe::messages {

inline constexpr const char* trusted_hops_key = "envoy_gateway_trusted_hops";
inline constexpr const char* proxy_protocol_key = "envoy_gateway_proxy_protocol";
inline constexpr const char* use_remote_address_key = "envoy_gateway_use_remote_address";

// An invalid or misspelled setting keeps its default, which trusts nothing that a client sends.
struct client_address_settings {
  std::uint32_t trusted_hops = 0;
  bool proxy_protocol = false;
  bool use_remote_address = true;
  std::set<std::string> errors;
};

client_address_settings read_client_address(const google::protobuf::Struct& config);

}  // namespace troupe::messages
