// Intentions and JWT requirements as Envoy filters.
#pragma once

#include <string>

#include "gateway/xds/resources/listeners.hpp"
#include "gateway/xds/resources/peer_trust.hpp"
#include "messages/envoy/route.pb.h"

namespace troupe::gateway::xds {

// The intentions to one service, highest precedence first.
struct protected_service {
  const std::string& name;
  const google::protobuf::RepeatedPtrField<m::Intention>& intentions;
  const peer_list& peers = m::ProxyConfig::default_instance().peers();  // that it is exported to
};

// Each inserts filters at the front. Their rules are ECDS resources, so a new allow leaves the
// listener and its connections as they are. authorize_connections() comes after require_mtls() and
// add_tcp_proxy(), whose settings it narrows.
m::result<void> authorize_connections(const m::ProxyConfig& config, protected_service service,
                                      listener_v3::FilterChain& chain, resource_set& out);
m::result<void> authorize_requests(const m::ProxyConfig& config, protected_service service,
                                   http_manager& manager, resource_set& out);

// For a gateway. Inserts the filters that require_jwt() configures; `wanted` has every provider
// that a route of this listener names. The manager must have its RDS name.
m::result<void> add_jwt_filters(const m::ProxyConfig& config, const m::JwtRequirement& wanted,
                                http_manager& manager, resource_set& out);
// The route takes only requests with a valid token of one of these providers, with its claims. A
// second call adds a requirement that must hold too.
void require_jwt(const m::ProxyConfig& config, const m::JwtRequirement& wanted,
                 envoy::config::route::v3::Route& route);

}  // namespace troupe::gateway::xds
