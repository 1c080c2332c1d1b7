// The routes and targets of a mesh gateway. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "actors/proxy_config/config_builder.hpp"

namespace troupe::actors::proxy_config {

// Fails while the local services are unknown. It never waits for another datacenter.
std::optional<m::failure> add_mesh_gateway_inputs(const agent_facts& agent,
                                                  const m::ProxyConfig* previous,
                                                  watch_source& watches, m::ProxyConfig& config);

// Replaces the endpoints that differ, marks their targets with `build`, and returns their number.
// Nothing: more than endpoints has changed, so the configuration must be built again.
std::optional<int> patch_gateway_endpoints(const m::MeshEndpoints& found, std::uint64_t build,
                                           m::MeshGatewayConfig& gateway);

}  // namespace troupe::actors::proxy_config
