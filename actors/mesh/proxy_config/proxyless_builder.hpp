// The configuration of a proxyless gRPC client: upstreams only, and no secret. Pure.
#pragma once

#include "actors/mesh/proxy_config/config_builder.hpp"

namespace troupe::actors::proxy_config {

// As build_config(). The endpoints are the services' own instances, not their sidecars.
m::result<m::ProxyConfig> build_proxyless_config(const m::NodeService& client,
                                                 const agent_facts& agent,
                                                 const m::ProxyConfig* previous,
                                                 watch_source& watches);

}  // namespace troupe::actors::proxy_config
