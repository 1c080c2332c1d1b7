// The requests that manage cluster peerings, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/peering/peering_api.pb.h"

namespace troupe::actors {

// Its route() passes it to the leader's peering actor.
inline m::failure peering_disabled() {
  return {m::errc::failed, "peering must be enabled to use this endpoint"};
}

template <class Response, repeat when>
struct changes_peering : answered<Response, answerer::peering, when>,
                         needs<resource::peering, access::write> {
  static constexpr rate_class rate = rate_class::write;
  static m::failure without_handler() { return peering_disabled(); }
};

template <>
struct rule<m::PeeringTokenRequest> : changes_peering<m::PeeringTokenIssued, repeat::allowed> {
  static early_response<answer> settle(m::PeeringTokenRequest& request,
                                       const router::settling& here);
};

template <>
struct rule<m::PeeringEstablishRequest>
    : changes_peering<m::PeeringChanged, repeat::only_if_not_sent> {
  static early_response<answer> settle(m::PeeringEstablishRequest& request,
                                       const router::settling& here);
};

template <>
struct rule<m::PeeringDeleteRequest>
    : changes_peering<m::PeeringChanged, repeat::only_if_not_sent> {};

// Only the leader has the connections' figures.
template <>
struct rule<m::PeeringsQuery> : answered<m::PeeringList, answerer::state_reader>,
                                needs<resource::peering, access::read> {
  static bool is_for_the_leader(const m::PeeringsQuery& request) {
    return request.options().consistency() != m::STALE;
  }
  static bool route(m::PeeringsQuery& request, router::router_state& router);
};

template <>
struct rule<m::PeerExportsQuery> : answered<m::PeerExports, answerer::state_reader>,
                                   shows_what_may_be_seen {};

// An older leader must get this, which it refuses, before a CLAIM_NAMES.
template <>
struct rule<m::PeerNamesQuery> : answered<m::PeerNamesakes, answerer::state_reader>,
                                 needs<resource::operator_, access::read> {
  static bool is_for_the_leader(const m::PeerNamesQuery& /*request*/) { return true; }
};

using peering_requests =
    request_list<m::PeeringTokenRequest, m::PeeringEstablishRequest, m::PeeringDeleteRequest,
                 m::PeeringsQuery, m::PeerExportsQuery, m::PeerNamesQuery>;

// ACL filters: see blocking_query/visible.hpp.
bool leave_visible(const caller& who, m::PeerExports& answer);
// A caller that may ask for these may see all of them.
inline bool leave_visible(const caller& /*who*/, m::PeerNamesakes& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::PeeringList& /*answer*/) {
  return false;
}

}  // namespace troupe::actors
