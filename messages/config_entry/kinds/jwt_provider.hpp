// jwt-provider: how proxies find and verify the JWTs of one issuer.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/jwt_provider.pb.h"

namespace troupe::messages::config_entries {

// The default of RetryPolicyBackOff.BaseInterval.
inline constexpr std::int64_t key_set_retry_ns = 1'000'000'000;

// JSON and HCL carry TrustedCA.InlineBytes in Base64. Plain PEM stays as it is.
void decode_inline_bytes(JwtProvider& entry);

template <>
struct kind_traits<JwtProvider> {
  static constexpr const char* name = "jwt-provider";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = whole_mesh;  // or any service:write
  static constexpr entry_permission write = whole_mesh;
  static constexpr bool has_virtual_ip = false;
  static void normalize(JwtProvider& entry);
  static std::string validate(const JwtProvider& entry);
  static std::vector<std::string> referenced_services(const JwtProvider& /*entry*/) { return {}; }
};

}  // namespace troupe::messages::config_entries
