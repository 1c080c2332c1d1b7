// The client's address on the listeners of API and ingress gateways.
#pragma once

#include <string>

#include "gateway/xds/resources/listeners.hpp"

namespace troupe::gateway::xds {

// As make_listener(), with the PROXY protocol if the gateway has it. Warns of invalid settings.
listener_v3::Listener make_edge_listener(const m::ProxyConfig& config, const std::string& name,
                                         const std::string& address, int port, resource_set& out);
// How far X-Forwarded-For and X-Forwarded-Proto are trusted.
void set_forwarded_headers(const m::ProxyConfig& config, http_manager& manager);

}  // namespace troupe::gateway::xds
