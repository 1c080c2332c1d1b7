// What keeps a dead instance from failing its callers before its health check does.
#pragma once

#include <string>

#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/listeners.hpp"

namespace troupe::gateway::xds {

// A sidecar marks its response if it could not connect to its application.
void mark_undelivered(http_manager& manager);
// False: it had no mark.
bool remove_undelivered_mark(http_manager& manager);

// Adds the routes. Those without a retry policy retry what no application has received.
void add_retrying_routes(const m::ProxyConfig& config,
                         envoy::config::route::v3::RouteConfiguration routes, resource_set& out);

// For the TCP proxy that ends the chain.
void retry_beyond_zone(const m::ProxyUpstream& upstream, listener_v3::FilterChain& chain);
// An authorization check has no effect, so any failure is retried. `timeout` is that of the whole
// check.
void set_check_retries(const google::protobuf::Duration& timeout,
                       envoy::config::core::v3::RetryPolicy& policy);

void set_unacknowledged_timeout(const m::ProxyConfig& config, const std::string& protocol,
                                cluster_message& cluster);

}  // namespace troupe::gateway::xds
