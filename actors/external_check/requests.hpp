// The requests of external checks, and the permissions that they need.
#pragma once

#include "actors/authorization/authorize_writes.hpp"
#include "actors/rpc/request_rule.hpp"
#include "messages/external_check/external_check.pb.h"

namespace troupe::actors {

template <class Response>
struct for_check_coordinator : answered<Response, answerer::check_coordinator> {
  static m::failure without_handler() {
    return {m::errc::conflict, "external_checks.enabled is not set on the leader"};
  }
};

// The coordinator authorizes each check when it assigns it.
template <>
struct rule<m::CheckerReport> : for_check_coordinator<m::CheckerOrders> {
  static m::result<void> permit(const m::CheckerReport& request, const asking& who) {
    return authorize_name_write(who.by, resource::node, request.checker());
  }
  static constexpr rate_class rate = rate_class::write;
  static early_response<answer> settle(m::CheckerReport& request, const router::settling& here);
  static agent_scope scope(const m::CheckerReport& /*request*/, const m::OtherNode& /*agent*/) {
    return agent_scope::own_node;
  }
};

template <>
struct rule<m::ExternalChecksQuery> : for_check_coordinator<m::ExternalChecksStatus>,
                                      needs<resource::operator_, access::read> {};

using external_check_requests = request_list<m::CheckerReport, m::ExternalChecksQuery>;

}  // namespace troupe::actors
