// The side of a sidecar that leads to its own application.
#pragma once

#include <string>

#include "gateway/xds/resources/listeners.hpp"

namespace troupe::gateway::xds {

// The public listener, the listeners of exposed paths, and their clusters.
m::result<void> add_inbound(const m::ProxyConfig& config, resource_set& out);

// The listener of envoy_public_listener_json, with mTLS and intentions on every filter chain.
// Fails if that cannot be guaranteed.
m::result<listener_v3::Listener> make_custom_public_listener(const m::ProxyConfig& config,
                                                             const std::string& protocol,
                                                             resource_set& out);

}  // namespace troupe::gateway::xds
