// ingress-gateway: the listeners that lead into the mesh.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/ingress_gateway.pb.h"

namespace troupe::messages::config_entries {

template <>
struct kind_traits<IngressGateway> {
  static constexpr const char* name = "ingress-gateway";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = service_of_that_name;
  static constexpr entry_permission write = whole_mesh;
  static constexpr bool has_virtual_ip = false;
  static void normalize(IngressGateway& entry);
  static std::string validate(const IngressGateway& entry);
  // As in Consul, mesh:write suffices to expose any service.
  static std::vector<std::string> referenced_services(const IngressGateway& /*entry*/) {
    return {};
  }
};

}  // namespace troupe::messages::config_entries
