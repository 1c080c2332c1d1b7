// The requests of prepared queries, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/prepared_query/query.pb.h"

namespace troupe::actors {

template <>
struct rule<m::PreparedQueriesQuery> : answered<m::PreparedQueries, answerer::state_reader>,
                                       shows_what_may_be_seen {};

template <>
struct rule<m::PreparedQueryGet> : answered<m::PreparedQueries, answerer::state_reader>,
                                   shows_what_may_be_seen {};

template <>
struct rule<m::PreparedQueryExecute> : answered<m::PreparedQueryResult, answerer::state_reader>,
                                       shows_what_may_be_seen {
  static void redirect(m::PreparedQueryExecute& request, const router::router_state& router);
  static early_response<answer> settle(m::PreparedQueryExecute& request,
                                       const router::settling& here);
  static bool route(m::PreparedQueryExecute& request, router::router_state& router);
  // The caller's, or else the query's own.
  static std::string unresolved_token(const m::PreparedQueryExecute& request,
                                      const router::router_state& router);
};

template <>
struct rule<m::PreparedQueryExplain> : answered<m::PreparedQueryExplained, answerer::state_reader>,
                                       shows_what_may_be_seen {};

using prepared_query_requests = request_list<m::PreparedQueriesQuery, m::PreparedQueryGet,
                                             m::PreparedQueryExecute, m::PreparedQueryExplain>;

// ACL filters: see blocking_query/visible.hpp.
// A query with neither a name nor a template is protected by its random ID, not by a rule.
bool has_acl_name(const m::PreparedQuery& query);
bool leave_visible(const caller& who, m::PreparedQueries& answer);
bool leave_visible(const caller& who, m::PreparedQueryResult& answer);
bool leave_visible(const caller& who, m::PreparedQueryExplained& answer);

}  // namespace troupe::actors
