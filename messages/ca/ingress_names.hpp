// The DNS names in an ingress gateway's certificate. The agent chooses them, a server checks them.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "messages/config_entry/kinds/ingress_gateway.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::certificates {

// Followed by a DNS domain of the agent. Only a CSR with such a name gets DNS names at all.
inline constexpr std::string_view ingress_wildcard = "*.ingress.";

// Whether the listener presents a certificate of the mesh's CA.
bool has_builtin_tls(const IngressGateway& gateway, const IngressListener& listener);

// A host of the entry as TLS names it: in lower case, without port and final dot. Empty: it is no
// DNS name.
std::string tls_name_of(std::string_view host);
// The custom hosts of the listeners with built-in TLS, as TLS names.
std::set<std::string> builtin_tls_hosts(const IngressGateway& gateway);

// Whether a certificate with this TLS name could pass for a server's or an agent's.
bool is_node_name(const std::string& name, const std::vector<std::string>& domains,
                  const std::vector<std::string>& datacenters);

// Fails unless the entry entitles its gateway to all of the names.
result<void> check_ingress_names(const IngressGateway& gateway,
                                 const std::vector<std::string>& names);

}  // namespace troupe::messages::certificates
