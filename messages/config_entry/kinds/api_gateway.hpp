// api-gateway: the listeners that routes bind to.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/api_gateway.pb.h"
#include "messages/config_entry/kinds/mesh.pb.h"

namespace troupe::messages::config_entries {

template <>
struct kind_traits<ApiGateway> {
  static constexpr const char* name = "api-gateway";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = service_of_that_name;
  static constexpr entry_permission write = whole_mesh;
  static constexpr bool has_virtual_ip = false;
  static void normalize(ApiGateway& entry);
  static std::string validate(const ApiGateway& entry);
  static std::vector<std::string> referenced_services(const ApiGateway& /*entry*/) { return {}; }
};

MeshDirectionalTls tls_settings_of(const ApiGatewayTls& tls);

// Shared with routes. Each: why it is refused; empty: it is valid.
std::string validate_gateway_host(const std::string& host);
std::string validate_gateway_jwt(const JwtRequirement& jwt);

}  // namespace troupe::messages::config_entries
