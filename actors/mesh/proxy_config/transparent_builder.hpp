// What a transparent proxy has besides its explicit upstreams. Pure.
#pragma once

#include "actors/mesh/proxy_config/upstream_builder.hpp"

namespace troupe::actors::proxy_config {

// Appends the upstreams that intentions imply, and gives each original destination address to one
// upstream. Sets `partial`. False: even the list of those upstreams is unknown.
bool add_transparent_upstreams(const agent_facts& agent, upstream_list& upstreams,
                               watch_source& watches, m::ProxyConfig& config);

}  // namespace troupe::actors::proxy_config
