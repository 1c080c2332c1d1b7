// The requests of the problem list, and the permissions that they need.
#pragma once

#include "actors/authorization/authorize_writes.hpp"
#include "actors/rpc/request_rule.hpp"
#include "messages/problems/problems.pb.h"

namespace troupe::actors {

// Any server responds, and filters the list. Overload is one of its problems, so no rate limit
// applies.
template <>
struct rule<m::ProblemsQuery> : answered<m::ProblemList, answerer::problem_monitor>,
                                shows_what_may_be_seen {
  static constexpr rate_class rate = rate_class::exempt;
  static bool is_rate_limited(const m::ProblemsQuery& /*request*/) { return false; }
};

template <>
struct rule<m::AgentProblemReport> : answered<m::Problems, answerer::problem_monitor> {
  static bool is_for_the_leader(const m::AgentProblemReport& /*request*/) { return true; }
  static m::result<void> permit(const m::AgentProblemReport& request, const asking& who) {
    return authorize_name_write(who.by, resource::node, request.node());
  }
  static agent_scope scope(const m::AgentProblemReport& /*request*/,
                           const m::OtherNode& /*agent*/) {
    return agent_scope::own_node;
  }
  static constexpr rate_class rate = rate_class::exempt;
  static bool is_rate_limited(const m::AgentProblemReport& /*request*/) { return false; }
  static early_response<answer> settle(m::AgentProblemReport& request,
                                       const router::settling& here);
};

using problem_requests = request_list<m::ProblemsQuery, m::AgentProblemReport>;

}  // namespace troupe::actors
