#include "messages/config_entry/kinds/terminating_gateway.hpp"

#include <set>

#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

std::string kind_traits<TerminatingGateway>::validate(const TerminatingGateway& entry) {
  if (entry.name().empty())
    return "Name is required";
  std::set<std::string> linked;
  for (const auto& service : entry.services()) {
    if (service.name().empty())
      return "Service name cannot be blank.";
    if (!linked.insert(folded(service.name())).second)
      return "Service " + go_quote(service.name()) +
             " was specified more than once within a namespace";
    const bool has_cert = !service.cert_file().empty();
    const bool has_key = !service.key_file().empty();
    if ((has_cert || has_key) && (!has_cert || !has_key || service.ca_file().empty()))
      return "Service " + go_quote(service.name()) +
             " must have a CertFile, CAFile, and KeyFile specified for TLS origination";
  }
  return {};
}

}  // namespace troupe::messages::config_entries
