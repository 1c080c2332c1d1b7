// service-defaults: the protocol and proxy settings of one service.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/service_defaults.pb.h"

namespace troupe::messages::config_entries {

template <>
struct kind_traits<ServiceDefaults> {
  static constexpr const char* name = "service-defaults";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = service_of_that_name;
  static constexpr entry_permission write = service_of_that_name;
  static constexpr bool has_virtual_ip = true;
  static void normalize(ServiceDefaults& entry);
  static std::string validate(const ServiceDefaults& entry);
  static std::vector<std::string> referenced_services(const ServiceDefaults& entry);
};

}  // namespace troupe::messages::config_entries
