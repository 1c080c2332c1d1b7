// /v1/connect/intentions: the intentions of the service mesh.
#pragma once

#include "actors/mesh/intention/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

struct intention_list : endpoint<m::IntentionsQuery> {
  static api_response render(reply& answer, const api_request& http);
};

struct intention_by_id : intention_list {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct intention_by_name : intention_by_id {
  static m::result<message> parse(api_request& http);
};

struct intention_match : endpoint<m::IntentionMatchQuery> {
  static constexpr auto cached = cache_use::when_asked;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// Its route adds the agent's default policy.
struct intention_check {
  using message = m::IntentionCheckQuery;
  using reply = m::IntentionCheck;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// The legacy API: POST creates, PUT and DELETE name an ID.
struct intention_write_by_id : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// PUT and DELETE of /exact.
struct intention_write_by_name : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
