#include "messages/config_entry/kinds/proxy_defaults.hpp"

namespace troupe::messages::config_entries {

void kind_traits<ProxyDefaults>::normalize(ProxyDefaults& /*entry*/) {}

std::string kind_traits<ProxyDefaults>::validate(const ProxyDefaults& /*entry*/) {
  return "proxy-defaults is not available in this version of troupe";
}

std::vector<std::string> kind_traits<ProxyDefaults>::referenced_services(
    const ProxyDefaults& /*entry*/) {
  return {};
}

}  // namespace troupe::messages::config_entries
