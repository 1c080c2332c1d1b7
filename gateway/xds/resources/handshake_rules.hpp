// Intentions in the TLS handshake. Envoy's network RBAC filter decides only at a caller's first
// byte, so a denied caller that stays silent would receive whatever the application sends. Pure.
#pragma once

#include <vector>

#include "gateway/xds/resources/authorization.hpp"
#include "messages/envoy/matcher.pb.h"

namespace troupe::gateway::xds {

// One of them matches the SPIFFE ID of a service if its connections are allowed. Never empty.
std::vector<envoy::type::matcher::v3::StringMatcher> admitted_identities(
    const m::ProxyConfig& config, protected_service service, resource_set& out);

// Gives the chain a validation context of its own, by SDS, that admits only those, and makes its
// TCP proxy wait for the handshake. The chain must have its mTLS and its TCP proxy already.
m::result<void> authorize_handshakes(const m::ProxyConfig& config, protected_service service,
                                     listener_v3::FilterChain& chain, resource_set& out);

}  // namespace troupe::gateway::xds
