// The requests about observed traffic. Only the leader has it, so they all go there.
#pragma once

#include "actors/mesh/topology/viewpoint.hpp"
#include "actors/rpc/request_rule.hpp"
#include "messages/mesh/traffic.pb.h"

namespace troupe::actors {

// True: this server does not lead, and has responded with the one that does.
bool refer_to_leader(router::router_state& router);

template <>
struct rule<m::TrafficReport>
    : answered<m::TrafficRecorded, answerer::router, repeat::only_if_not_sent> {
  static agent_scope scope(const m::TrafficReport& /*request*/, const m::OtherNode& /*sender*/) {
    return agent_scope::token;
  }
  static bool is_for_the_leader(const m::TrafficReport& /*request*/) { return true; }
  // Reports have their own limit, and must not use up that of the applications.
  static constexpr rate_class rate = rate_class::exempt;
  static bool is_rate_limited(const m::TrafficReport& /*request*/) { return false; }
  static early_response<answer> settle(m::TrafficReport& request, const router::settling& here);
  static m::result<void> permit(const m::TrafficReport& request, const asking& who);
  static bool route(m::TrafficReport& request, router::router_state& router);
};

template <class Request, class Response>
struct traffic_read : answered<Response, answerer::state_reader> {
  static bool is_for_the_leader(const Request& /*request*/) { return true; }
  static bool route(Request& /*request*/, router::router_state& router) {
    return refer_to_leader(router);
  }
};

template <>
struct rule<m::TrafficQuery> : traffic_read<m::TrafficQuery, m::Traffic>, shows_what_may_be_seen {};

template <>
struct rule<m::IntentionImpactQuery>
    : traffic_read<m::IntentionImpactQuery, m::IntentionImpact>,
      shows_what_may_be_seen,
      completes_viewpoint<m::IntentionImpactQuery, m::IntentionImpact> {};

// ACL filters: see blocking_query/visible.hpp.
bool leave_visible(const caller& who, m::Traffic& answer);
bool leave_visible(const caller& who, m::IntentionImpact& answer);

}  // namespace troupe::actors
