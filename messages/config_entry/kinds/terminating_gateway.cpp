#include "messages/config_entry/kinds/terminating_gateway.hpp"

namespace troupe::messages::config_entries {

void kind_traits<TerminatingGateway>::normalize(TerminatingGateway& /*entry*/) {}

std::string kind_traits<TerminatingGateway>::validate(const TerminatingGateway& /*entry*/) {
  return "terminating-gateway is not available in this version of troupe";
}

std::vector<std::string> kind_traits<TerminatingGateway>::referenced_services(
    const TerminatingGateway& /*entry*/) {
  return {};
}

}  // namespace troupe::messages::config_entries
