// service-router: where HTTP requests for a service go.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/service_router.pb.h"

namespace troupe::messages::config_entries {

template <>
struct kind_traits<ServiceRouter> {
  static constexpr const char* name = "service-router";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = service_of_that_name;
  static constexpr entry_permission write = service_of_that_name;
  static constexpr bool has_virtual_ip = true;
  static void normalize(ServiceRouter& entry);
  static std::string validate(const ServiceRouter& entry);
  static std::vector<std::string> referenced_services(const ServiceRouter& entry);
};

}  // namespace troupe::messages::config_entries
