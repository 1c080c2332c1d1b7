// The part of an API gateway's configuration that its config entries give. Pure.
#pragma once

#include <optional>

#include "actors/mesh/proxy_config/config_builder.hpp"

namespace troupe::actors::proxy_config {

// Sets api_gateway, jwt_providers and upstreams. A route that leads to a service whose inputs have
// not arrived stays as it is in `previous` (null: there is none). Fails as build_config() does.
std::optional<m::failure> add_api_gateway_inputs(const agent_facts& agent,
                                                 const m::ProxyConfig* previous,
                                                 watch_source& watches, m::ProxyConfig& config);

}  // namespace troupe::actors::proxy_config
