// terminating-gateway: the services outside the mesh that a gateway represents.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/terminating_gateway.pb.h"

namespace troupe::messages::config_entries {

template <>
struct kind_traits<TerminatingGateway> {
  static constexpr const char* name = "terminating-gateway";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = service_of_that_name;
  static constexpr entry_permission write = whole_mesh;
  static constexpr bool has_virtual_ip = false;
  static std::string validate(const TerminatingGateway& entry);
  // As in Consul, mesh:write suffices to link any service.
  static std::vector<std::string> referenced_services(const TerminatingGateway& /*entry*/) {
    return {};
  }
};

}  // namespace troupe::messages::config_entries
