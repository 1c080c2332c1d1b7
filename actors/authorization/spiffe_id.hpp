// The SPIFFE ID of a service: spiffe://DOMAIN[/ap/PARTITION]/ns/NAMESPACE/dc/DC/svc/NAME. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe::actors {

struct service_spiffe_id {
  std::string trust_domain;
  std::string partition = "default";
  std::string name_space;
  std::string datacenter;
  std::string service;
};

// In the default partition and namespace.
std::string format_service_spiffe_id(std::string_view trust_domain, std::string_view datacenter,
                                     std::string_view service);

// Unset for any other URI, and for a segment that is empty or has control characters.
std::optional<service_spiffe_id> parse_service_spiffe_id(std::string_view uri);

}  // namespace troupe::actors
