// The parts that all listeners are made of.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "gateway/xds/resources/proxy_resources.hpp"
#include "messages/envoy/http_connection_manager.pb.h"
#include "messages/envoy/listener.pb.h"

namespace troupe::gateway::xds {

namespace listener_v3 = envoy::config::listener::v3;
using http_manager =
    envoy::extensions::filters::network::http_connection_manager::v3::HttpConnectionManager;

// Named NAME:ADDRESS:PORT, with the proxy's listener access log. `address` is an IP address.
listener_v3::Listener make_listener(const m::ProxyConfig& config, const std::string& name,
                                    const std::string& address, int port, bool is_inbound);
// The same for a Unix socket, named NAME:PATH.
listener_v3::Listener make_pipe_listener(const m::ProxyConfig& config, const std::string& name,
                                         const envoy::config::core::v3::Pipe& pipe,
                                         bool is_inbound);
// A filter without settings, such as "envoy.filters.listener.tls_inspector" with its message type.
void add_listener_filter(const std::string& name, const std::string& type,
                         listener_v3::Listener& listener);
// Also records the route configurations that it names as its children.
void add_listener(const listener_v3::Listener& listener, resource_set& out);

// Each ends a filter chain.
void add_tcp_proxy(const m::ProxyConfig& config, const std::string& stat_prefix,
                   const std::string& cluster, listener_v3::FilterChain& chain);
// At least one cluster, each with a weight of at least 1.
void add_weighted_tcp_proxy(const m::ProxyConfig& config, const std::string& stat_prefix,
                            const std::map<std::string, std::uint32_t>& clusters,
                            listener_v3::FilterChain& chain);
// Appends the router to the HTTP filters first.
void add_http_manager(http_manager manager, listener_v3::FilterChain& chain);

// With access log, tracing, WebSocket upgrades and what `protocol` needs. It gets the routes of
// `route_name` by RDS; for "", the caller sets them.
m::result<http_manager> make_http_manager(const m::ProxyConfig& config,
                                          const std::string& stat_prefix,
                                          const std::string& protocol,
                                          const std::string& route_name);
// For requests from the mesh: the mesh entry's request normalization and x-forwarded-client-cert.
void set_inbound_http_rules(const m::ProxyConfig& config, http_manager& manager);

// The first of these alone.
void set_request_normalization(const m::ProxyConfig& config, http_manager& manager);
// The route configuration that add_upstream_filter() refers to.
void add_upstream_routes(const m::ProxyConfig& config, const m::ProxyUpstream& upstream,
                         resource_set& out);

// Ends a chain with a TCP proxy or an HTTP manager to the upstream, and adds its routes.
m::result<void> add_upstream_filter(const m::ProxyConfig& config, const m::ProxyUpstream& upstream,
                                    listener_v3::FilterChain& chain, resource_set& out);

}  // namespace troupe::gateway::xds
