// One match of an http-route's rule as Envoy routes.
#pragma once

#include <vector>

#include "gateway/xds/resources/api_gateway_routes.hpp"

namespace troupe::gateway::xds {

// In the order in which Envoy must try them: for each service, one for each route of its chain.
std::vector<route_v3::Route> rule_routes(const m::HttpRouteRule& rule,
                                         const m::HttpRuleMatch& match,
                                         const gateway_backends& backends);

// Responds with status 500, as the Kubernetes Gateway API asks for a rule that cannot be served.
route_v3::Route closed_route(const m::HttpRuleMatch& match);

}  // namespace troupe::gateway::xds
