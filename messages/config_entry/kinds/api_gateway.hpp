// api-gateway: the listeners that routes bind to.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/api_gateway.pb.h"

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

}  // namespace troupe::messages::config_entries
