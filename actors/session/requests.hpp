// The requests of sessions, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/session/session.pb.h"

namespace troupe::actors {

template <>
struct rule<m::SessionInfo> : answered<m::Sessions, answerer::state_reader>,
                              shows_what_may_be_seen {};

template <>
struct rule<m::NodeSessions> : answered<m::Sessions, answerer::state_reader>,
                               shows_what_may_be_seen {};

template <>
struct rule<m::SessionList> : answered<m::Sessions, answerer::state_reader>,
                              shows_what_may_be_seen {};

template <>
struct rule<m::SessionRenew> : answered<m::Sessions, answerer::session_keeper> {
  static m::result<void> permit(const m::SessionRenew& request, const asking& who);
  static constexpr rate_class rate = rate_class::write;
  static bool route(m::SessionRenew& request, router::router_state& router);
};

using session_requests =
    request_list<m::SessionInfo, m::NodeSessions, m::SessionList, m::SessionRenew>;

// ACL filters: see blocking_query/visible.hpp.
bool leave_visible(const caller& who, m::Sessions& answer);

}  // namespace troupe::actors
