// Inserts the filters of a proxy's EnvoyExtensions into its listeners. Pure.
#pragma once

#include "gateway/xds/resources/proxy_resources.hpp"

namespace troupe::gateway::xds {

// Runs last, over all listeners of `out`, so that none escapes a guard. Each extension is an ECDS
// resource, which Envoy rejects without its listener. Fails for a guard with a defect.
m::result<void> apply_extensions(const m::ProxyConfig& config, resource_set& out);

}  // namespace troupe::gateway::xds
