#include "messages/config_entry/kinds/service_defaults.hpp"

namespace troupe::messages::config_entries {

void kind_traits<ServiceDefaults>::normalize(ServiceDefaults& /*entry*/) {}

std::string kind_traits<ServiceDefaults>::validate(const ServiceDefaults& /*entry*/) {
  return "service-defaults is not available in this version of troupe";
}

std::vector<std::string> kind_traits<ServiceDefaults>::referenced_services(
    const ServiceDefaults& /*entry*/) {
  return {};
}

}  // namespace troupe::messages::config_entries
