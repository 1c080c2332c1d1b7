// What the catalog needs of a Service and an EndpointSlice. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <boost/json.hpp>

#include "messages/catalog/catalog.pb.h"
#include "messages/result.hpp"

namespace troupe::agent::kubernetes_sync {

struct service_selection {
  bool syncs_by_default = false;
  std::vector<std::string> allowed_namespaces;  // empty: all
  std::vector<std::string> denied_namespaces;
  std::string prefix;
  bool adds_namespace_suffix = false;
  std::string region;  // which EndpointSlices do not name
};

struct service_template {
  messages::NodeService shared;          // by all instances
  std::optional<std::string> port_name;  // unset: the port of `shared`
  bool prefers_ipv6 = false;             // for the address of a dual-stack pod
  std::vector<std::string> warnings;
};

// Of an address that is listed twice, the greater counts.
enum class endpoint_condition : std::uint8_t { terminating, not_ready, ready };

struct slice_endpoint {
  endpoint_condition condition = endpoint_condition::not_ready;
  std::map<std::string, std::int32_t> ports = {};
  std::string pod = {};  // empty if unknown, like the next two
  std::string node = {};
  std::string zone = {};

  bool operator==(const slice_endpoint&) const = default;
};

struct endpoint_slice {
  std::string service;                              // its object_key()
  std::map<std::string, slice_endpoint> endpoints;  // by address
};

// NAMESPACE:NAME
std::string object_key(const boost::json::object& object);

bool is_valid_service_name(const std::string& name);

// Unset: it is not selected. Fails for an invalid annotation.
messages::result<std::optional<service_template>> parse_service(const boost::json::object& service,
                                                                const service_selection& selection);
endpoint_slice parse_slice(const boost::json::object& slice);
// The host of an ExternalName Service as its only endpoint. Empty for other types.
endpoint_slice parse_external_name(const boost::json::object& service);

// Adds the endpoint's pod, node and zone.
void add_origin(const slice_endpoint& endpoint, messages::NodeService& to);

}  // namespace troupe::agent::kubernetes_sync
