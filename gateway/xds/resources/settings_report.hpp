// Finds the settings that Envoy will not follow, so that none is dropped silently.
#pragma once

#include <cstdint>
#include <string>

#include "gateway/xds/resources/proxy_resources.hpp"

namespace troupe::gateway::xds {

// Envoy's bound on max_request_headers_kb.
inline constexpr std::uint32_t largest_headers_kb = 8192;

// Warns of unknown keys and bad values in Proxy.Config, and of fields without effect.
void report_settings(const m::ProxyConfig& config, resource_set& out);
// The same for an upstream's Config and chain, and why it has no instances.
void report_upstream(const m::ProxyUpstream& upstream, resource_set& out);

// How a warning about the upstream starts.
std::string about(const m::ProxyUpstream& upstream);

}  // namespace troupe::gateway::xds
