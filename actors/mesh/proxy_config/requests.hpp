// What proxy configurations ask of the servers besides the requests of other features.
#pragma once

#include "actors/catalog/requests.hpp"
#include "actors/rpc/request_rule.hpp"
#include "messages/mesh/implied_upstreams.pb.h"
#include "messages/mesh/mesh_gateways.pb.h"
#include "messages/peering/peer_trust.pb.h"

namespace troupe::actors {

// It discloses no more than IntentionCheckQuery does for each service that the caller may read.
template <>
struct rule<m::ImpliedUpstreamsQuery>
    : answered<m::ImpliedUpstreams, answerer::state_reader>,
      needs<resource::service, access::read, &m::ImpliedUpstreamsQuery::service> {
  static bool varies_by_caller(const m::ImpliedUpstreamsQuery& /*request*/) { return true; }
};

template <>
struct rule<m::MeshGatewaysQuery> : answered<m::ServiceHealth, answerer::state_reader>,
                                    shows_what_may_be_seen {};

// These name peers, and services that the caller may not read, so they need what a gateway has.
struct for_mesh_gateways {
  template <class Request>
  static m::result<void> permit(const Request& /*request*/, const asking& who) {
    if (who.by.may.allow_any(resource::service, access::write))
      return {};
    return denied(who.by, resource::service, {}, access::write);
  }
};

template <>
struct rule<m::MeshRoutesQuery> : answered<m::MeshRoutes, answerer::state_reader>,
                                  for_mesh_gateways {};

template <>
struct rule<m::MeshEndpointsQuery> : answered<m::MeshEndpoints, answerer::state_reader>,
                                     for_mesh_gateways {};

template <>
struct rule<m::PeerTrustQuery> : answered<m::PeerTrustBundles, answerer::state_reader> {
  static m::result<void> permit(const m::PeerTrustQuery& request, const asking& who);
};

using proxy_config_requests =
    request_list<m::ImpliedUpstreamsQuery, m::MeshGatewaysQuery, m::MeshRoutesQuery,
                 m::MeshEndpointsQuery, m::PeerTrustQuery>;

// ACL filters: see blocking_query/visible.hpp.
bool leave_visible(const caller& who, m::ImpliedUpstreams& answer);
// Their queries leave out what the caller may not read.
inline bool leave_visible(const caller& /*who*/, m::MeshRoutes& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::MeshEndpoints& /*answer*/) {
  return false;
}
// A caller that may ask for them may see all of them.
inline bool leave_visible(const caller& /*who*/, m::PeerTrustBundles& /*answer*/) {
  return false;
}

}  // namespace troupe::actors
