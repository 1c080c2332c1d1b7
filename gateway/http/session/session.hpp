// /v1/session/...: section 3.2 of the API.
#pragma once

#include "actors/rpc/writes.hpp"
#include "actors/session/requests.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/session/session.pb.h"

namespace troupe::gateway {

// PUT /v1/session/create
struct session_create : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// PUT /v1/session/destroy/<id>
struct session_destroy : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// PUT /v1/session/renew/<id>
struct session_renew : endpoint<m::SessionRenew> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// GET /v1/session/info/<id>
struct session_info : endpoint<m::SessionInfo> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// GET /v1/session/node/<node>
struct session_node : endpoint<m::NodeSessions> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// GET /v1/session/list
struct session_list : endpoint<m::SessionList> {
  static constexpr auto shared = sharing::always;
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
