// /v1/query/...: section 3.8 of the API.
#pragma once

#include "actors/prepared_query/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/prepared_query/query.pb.h"

namespace troupe::gateway {

// POST /v1/query
struct query_create : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// PUT /v1/query/<id>
struct query_update : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// DELETE /v1/query/<id>
struct query_delete : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// GET /v1/query
struct query_list : endpoint<m::PreparedQueriesQuery> {
  static api_response render(reply& answer, const api_request& http);
};

// GET /v1/query/<id>
struct query_get {
  using message = m::PreparedQueryGet;
  using reply = m::PreparedQueries;
  static constexpr bool meta_on_failure = true;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// GET /v1/query/<id or name>/execute
struct query_execute {
  using message = m::PreparedQueryExecute;
  using reply = m::PreparedQueryResult;
  static constexpr bool meta_on_failure = true;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// GET /v1/query/<id or name>/explain
struct query_explain {
  using message = m::PreparedQueryExplain;
  using reply = m::PreparedQueryExplained;
  static constexpr bool meta_on_failure = true;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// Of the paths under /v1/query/: which of them a request's is.
bool is_query_execution(const api_request& http);
bool is_query_explanation(const api_request& http);

}  // namespace troupe::gateway
