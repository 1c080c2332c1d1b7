// The virtual hosts and routes of an API gateway's HTTP listener.
#pragma once

#include <map>
#include <string>

#include "gateway/xds/resources/routes.hpp"
#include "messages/config_entry/route_binding.hpp"

namespace troupe::gateway::xds {

// By service.
using gateway_backends = std::map<std::string, const m::ProxyUpstream*>;

void add_gateway_hosts(const m::ProxyConfig& config, const gateway_backends& backends,
                       const m::config_entries::bound_listener& bound,
                       route_v3::RouteConfiguration& out);

}  // namespace troupe::gateway::xds
