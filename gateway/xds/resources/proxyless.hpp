// What a proxyless gRPC client is sent to resolve xds:///SERVICE. Pure.
#pragma once

#include "gateway/xds/resources/proxy_resources.hpp"

namespace troupe::gateway::xds {

// An API listener for each upstream. Only what gRPC implements: it rejects some settings of Envoy.
resource_set build_proxyless_resources(const m::ProxyConfig& config);

}  // namespace troupe::gateway::xds
