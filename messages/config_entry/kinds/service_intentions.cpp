#include "messages/config_entry/kinds/service_intentions.hpp"

namespace troupe::messages::config_entries {

void kind_traits<ServiceIntentions>::normalize(ServiceIntentions& /*entry*/) {}

std::string kind_traits<ServiceIntentions>::validate(const ServiceIntentions& /*entry*/) {
  return "service-intentions is not available in this version of troupe";
}

std::vector<std::string> kind_traits<ServiceIntentions>::referenced_services(
    const ServiceIntentions& /*entry*/) {
  return {};
}

}  // namespace troupe::messages::config_entries
