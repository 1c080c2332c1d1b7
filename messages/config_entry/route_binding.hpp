// Which routes the listeners of an API gateway serve, and the status that says so. Pure.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/mesh/proxy_config.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::config_entries {

// The protocol of a service's discovery chain, or why it has none.
using chain_protocol = std::function<result<std::string>(const std::string& service)>;

struct attached_http_route {
  const HttpRoute* route;
  std::vector<std::string> hosts;  // in lower case; "*.example.com" and "*" are wildcards
  // Why it is not served. It keeps its matches, or a more general route would take its requests.
  std::string problem;
};

struct bound_listener {
  const ApiGatewayListener* listener;
  std::string problem;                           // why it is not served
  std::vector<attached_http_route> http_routes;  // oldest first, then by name
  std::vector<const TcpRoute*> tcp_routes;       // several are a conflict
};

// Points into the configuration that it was made from.
struct gateway_binding {
  std::vector<bound_listener> listeners;
  EntryStatus status;
  // A route's conditions for each reference to this gateway, by kind and name.
  std::map<std::pair<std::string, std::string>, std::vector<EntryCondition>> routes;
};

// Of `config` only api_gateway and jwt_providers count. `rejections`: see proxy_rejections.hpp.
gateway_binding bind_routes(const ProxyConfig& config, const chain_protocol& protocol_of,
                            std::string_view rejections = {});
// Files the entries of an ApiGatewayEntries under those two.
void add_gateway_entries(const google::protobuf::RepeatedPtrField<ConfigEntry>& entries,
                         ProxyConfig& config);

// A route's conditions that do not depend on a gateway's entry.
EntryCondition accepted_condition(const HttpRoute& route, const chain_protocol& protocol_of);
EntryCondition accepted_condition(const TcpRoute& route, const chain_protocol& protocol_of);
EntryCondition missing_gateway_condition(const EntryReference& parent);
EntryCondition left_out_condition(const std::string& defect);

// Sorted, each once.
std::vector<std::string> backends_of(const HttpRoute& route);
std::vector<std::string> backends_of(const TcpRoute& route);
// Those that a route names as its parents, in lower case; none for another kind.
std::vector<std::string> parent_gateways(const ConfigEntry& entry);

// Whether every host that `host` matches is also matched by `pattern`.
bool host_covers(std::string_view pattern, std::string_view host);

}  // namespace troupe::messages::config_entries
