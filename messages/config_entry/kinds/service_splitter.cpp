#include "messages/config_entry/kinds/service_splitter.hpp"

namespace troupe::messages::config_entries {

void kind_traits<ServiceSplitter>::normalize(ServiceSplitter& /*entry*/) {}

std::string kind_traits<ServiceSplitter>::validate(const ServiceSplitter& /*entry*/) {
  return "service-splitter is not available in this version of troupe";
}

std::vector<std::string> kind_traits<ServiceSplitter>::referenced_services(
    const ServiceSplitter& /*entry*/) {
  return {};
}

}  // namespace troupe::messages::config_entries
