// The routes and targets of a mesh gateway. Pure.
#pragma once

#include <optional>

#include "actors/mesh/proxy_config/config_builder.hpp"
#include "messages/mesh/endpoint_changes.hpp"

namespace troupe::actors::proxy_config {

// Fails while the local services are unknown. It never waits for another datacenter.
std::optional<m::failure> add_mesh_gateway_inputs(const agent_facts& agent,
                                                  const m::ProxyConfig* previous,
                                                  watch_source& watches, m::ProxyConfig& config);

// The endpoints that `found` gives its target. Unset: more than they have changed.
std::optional<m::endpoint_list> gateway_endpoints(const m::MeshTargetEndpoints& found,
                                                  const m::MeshGatewayConfig& gateway);

}  // namespace troupe::actors::proxy_config
