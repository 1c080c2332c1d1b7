// Turns the 403 for a request that lacks a valid JWT into a 401 (RFC 6750). Pure.
//
// A filter with shadow rules marks such requests, and the manager rewrites its own 403 for them. It
// denies nothing, and must precede the RBAC filter that does.
#pragma once

#include "gateway/xds/resources/authorization.hpp"

namespace troupe::gateway::xds {

// Each inserts that filter at the front: for intentions, and for a gateway's routes.
void add_jwt_challenge(const m::ProxyConfig& config, protected_service service,
                       http_manager& manager, resource_set& out);
void add_route_challenge(http_manager& manager);

// Once for each requirement of the route.
void challenge_without_jwt(const m::JwtRequirement& wanted, envoy::config::route::v3::Route& route);

}  // namespace troupe::gateway::xds
