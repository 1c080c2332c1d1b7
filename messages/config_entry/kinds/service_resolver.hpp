// service-resolver: where a service is to be found.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/config_entry.pb.h"
#include "messages/config_entry/kind_traits.hpp"

namespace troupe::messages::config_entries {

template <>
struct kind_traits<ServiceResolver> {
  static constexpr const char* name = "service-resolver";
  static constexpr unsigned feature_level = 5;
  static constexpr std::optional<entry_permission> read = service_of_that_name;
  static constexpr entry_permission write = service_of_that_name;
  static constexpr bool has_virtual_ip = true;
  static std::string validate(const ServiceResolver& entry);
  static std::vector<std::string> referenced_services(const ServiceResolver& entry);
};

}  // namespace troupe::messages::config_entries
