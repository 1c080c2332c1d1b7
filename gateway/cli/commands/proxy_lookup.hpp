// Finds the registration of the proxy that a command's flags name.
#pragma once

#include <string>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/json_text.hpp"

namespace troupe::gateway::cli {

// The ID of the one proxy that the agent has for this service instance.
messages::result<std::string> find_sidecar_id(const api_client& client,
                                              const std::string& service_id);
// The ID of the agent's one gateway of this kind, such as "ingress-gateway". `name` may be empty.
messages::result<std::string> find_gateway_id(const api_client& client, const std::string& kind,
                                              const std::string& name);

// The proxy as /v1/agent/service/ID shows it: with central configuration and Datacenter. With a
// node name it comes from the catalog.
messages::result<boost::json::object> find_proxy(const api_client& client, const std::string& id,
                                                 const std::string& node_name);

// The service whose identity the proxy has.
std::string proxy_identity(const boost::json::object& proxy);

// 0 if it is absent. Proxy.Config may hold a number as a string.
int port_at(const boost::json::object& object, std::string_view name);

}  // namespace troupe::gateway::cli
