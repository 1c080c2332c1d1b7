#include "messages/config_entry/kinds/service_router.hpp"

namespace troupe::messages::config_entries {

void kind_traits<ServiceRouter>::normalize(ServiceRouter& /*entry*/) {}

std::string kind_traits<ServiceRouter>::validate(const ServiceRouter& /*entry*/) {
  return "service-router is not available in this version of troupe";
}

std::vector<std::string> kind_traits<ServiceRouter>::referenced_services(
    const ServiceRouter& /*entry*/) {
  return {};
}

}  // namespace troupe::messages::config_entries
