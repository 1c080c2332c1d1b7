// HTTP routes from a discovery chain.
#pragma once

#include <string>

#include "gateway/xds/resources/proxy_resources.hpp"
#include "messages/envoy/route.pb.h"
#include "messages/mesh/envoy_format.hpp"

namespace troupe::gateway::xds {

namespace route_v3 = envoy::config::route::v3;

// Appends the routes of the upstream's router, or its one default route.
void add_chain_routes(const m::ProxyUpstream& upstream, route_v3::VirtualHost& host);
// To the splitter or resolver `node` of its chain: clusters, weights, hash policies and timeout.
void set_route_action(const m::ProxyUpstream& upstream, const std::string& node,
                      route_v3::RouteAction& action);
void set_hash_policies(const m::LoadBalancer& wanted, route_v3::RouteAction& action);
// From the retry fields alone.
void set_retry_policy(const m::RouteDestination& wanted, route_v3::RouteAction& action);

// Warns of the routes, header changes and policies of its chain that are left out.
void report_routes(const m::ProxyUpstream& upstream, resource_set& out);
// Warns of what add_header_changes() leaves out. `owner` starts the text.
void report_header_changes(const std::string& owner, const m::HeaderModifiers& wanted,
                           resource_set& out, m::format_use use = m::format_use::header);

using header_additions =
    google::protobuf::RepeatedPtrField<envoy::config::core::v3::HeaderValueOption>;
void add_header_changes(const m::HeaderModifiers& wanted, m::format_use use,
                        header_additions& additions,
                        google::protobuf::RepeatedPtrField<std::string>& removals);

// `Scope` is a Route, a VirtualHost or a ClusterWeight.
template <class Scope>
void change_headers(const m::HeaderModifiers& request, const m::HeaderModifiers& response,
                    Scope& scope, m::format_use use = m::format_use::header) {
  add_header_changes(request, use, *scope.mutable_request_headers_to_add(),
                     *scope.mutable_request_headers_to_remove());
  add_header_changes(response, use, *scope.mutable_response_headers_to_add(),
                     *scope.mutable_response_headers_to_remove());
}

}  // namespace troupe::gateway::xds
