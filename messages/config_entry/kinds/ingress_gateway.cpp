#include "messages/config_entry/kinds/ingress_gateway.hpp"

namespace troupe::messages::config_entries {

void kind_traits<IngressGateway>::normalize(IngressGateway& /*entry*/) {}

std::string kind_traits<IngressGateway>::validate(const IngressGateway& /*entry*/) {
  return "ingress-gateway is not available in this version of troupe";
}

std::vector<std::string> kind_traits<IngressGateway>::referenced_services(
    const IngressGateway& /*entry*/) {
  return {};
}

}  // namespace troupe::messages::config_entries
