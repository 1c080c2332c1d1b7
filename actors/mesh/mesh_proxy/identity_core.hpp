// The SPIFFE ID of a service. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe::actors::mesh_proxy {

struct service_identity {
  std::string trust_domain;  // in lower case
  std::string datacenter;
  std::string service;
  std::string peer = {};  // whose roots have verified it; empty: this cluster's

  bool is_in(std::string_view domain) const;
  bool operator==(const service_identity&) const = default;
};

// spiffe://DOMAIN[/ap/default]/ns/default/dc/DC/svc/NAME. Unset for anything else: an agent, a
// server, a CA, another namespace or partition, a name with control characters.
std::optional<service_identity> parse_service_identity(std::string_view uri);

}  // namespace troupe::actors::mesh_proxy
