// What Envoy is sent for a proxy configuration. Pure.
#pragma once

#include "gateway/xds/resources/resource_set.hpp"
#include "messages/mesh/proxy_config.pb.h"
#include "messages/result.hpp"

namespace troupe::gateway::xds {

namespace m = messages;

// Fails if a setting that protects the service cannot be enforced. Any other that cannot be
// followed is a warning.
m::result<resource_set> build_resources(const m::ProxyConfig& config);

// One for each kind of service. build_resources() has added the proxy's own leaf and the roots.
m::result<void> add_sidecar(const m::ProxyConfig& config, resource_set& out);
m::result<void> add_ingress_gateway(const m::ProxyConfig& config, resource_set& out);
m::result<void> add_terminating_gateway(const m::ProxyConfig& config, resource_set& out);
m::result<void> add_mesh_gateway(const m::ProxyConfig& config, resource_set& out);
m::result<void> add_api_gateway(const m::ProxyConfig& config, resource_set& out);

// Part of a sidecar in transparent mode: the outbound listener and its passthrough clusters. The
// clusters of upstreams with a chain are the sidecar's to add.
m::result<void> add_transparent_outbound(const m::ProxyConfig& config, resource_set& out);

}  // namespace troupe::gateway::xds
