#include "messages/ca/ingress_names.hpp"

#include <algorithm>

#include "messages/go_compat/go_quote.hpp"
#include "messages/network/host_name.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::certificates {

bool has_builtin_tls(const IngressGateway& gateway, const IngressListener& listener) {
  return (gateway.tls().enabled() || listener.tls().enabled()) &&
         gateway.tls().sds().cert_resource().empty() &&
         listener.tls().sds().cert_resource().empty();
}

std::string tls_name_of(std::string_view host) {
  if (!ip_address_bytes(host).empty())
    return {};
  host = host.substr(0, host.rfind(':'));
  if (host.ends_with('.'))
    host.remove_suffix(1);
  const auto rest = host.substr(host.starts_with("*.") ? 2 : 0);
  return all_labels(rest, has_host_characters) && !is_ip(host) ? folded(host) : std::string();
}

std::set<std::string> builtin_tls_hosts(const IngressGateway& gateway) {
  std::set<std::string> names;
  for (const auto& listener : gateway.listeners()) {
    if (!has_builtin_tls(gateway, listener))
      continue;
    for (const auto& service : listener.services()) {
      if (!service.tls().sds().cert_resource().empty())
        continue;
      for (const auto& host : service.hosts())
        names.insert(tls_name_of(host));
    }
  }
  names.erase("");
  return names;
}

// Nodes are named [NODE.]server.DC.DOMAIN and [NODE.]client.DC.DOMAIN.
bool is_node_name(const std::string& name, const std::vector<std::string>& domains,
                  const std::vector<std::string>& datacenters) {
  const auto has_role = [](const std::string& labels, const std::string& then) {
    const auto dotted = "." + labels;
    return dotted.find(".server." + then) != std::string::npos ||
           dotted.find(".client." + then) != std::string::npos;
  };
  if (name == "localhost" ||
      std::ranges::any_of(datacenters, [&](const auto& dc) { return has_role(name, dc + "."); }))
    return true;
  const bool has_ingress_datacenter =
      std::ranges::find(datacenters, "ingress") != datacenters.end();
  return std::ranges::any_of(domains, [&](const std::string& spelled) {
    const auto domain = tls_name_of(spelled);
    if (!name.ends_with("." + domain))
      return false;
    const auto labels = name.substr(0, name.size() - domain.size());
    const bool covers_roles = labels.starts_with("*.") && std::ranges::count(labels, '.') == 2;
    return has_role(labels, "") ||
           (covers_roles && (labels != ingress_wildcard || has_ingress_datacenter));
  });
}

result<void> check_ingress_names(const IngressGateway& gateway,
                                 const std::vector<std::string>& names) {
  if (std::ranges::none_of(gateway.listeners(),
                           [&](const auto& each) { return has_builtin_tls(gateway, each); }))
    return failure{errc::bad_request,
                   "DNS names need an ingress-gateway config entry with TLS enabled"};
  const auto hosts = builtin_tls_hosts(gateway);
  int wildcards_left = 4;  // for domain and alt_domain, with and without the datacenter
  for (const auto& name : names) {
    if (hosts.contains(name))
      continue;
    if (!name.starts_with(ingress_wildcard) || tls_name_of(name) != name || --wildcards_left < 0)
      return failure{errc::bad_request, "the ingress-gateway config entry has no host " +
                                            go_quote(name) + " with TLS enabled"};
  }
  return {};
}

}  // namespace troupe::messages::certificates
