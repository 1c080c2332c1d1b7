// /v1/kv/<key>: section 3.1 of the API.
#pragma once

#include "actors/kv_shard/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/kv/kv.pb.h"

namespace troupe::gateway {

// GET; [?raw]
struct kv_read : endpoint<m::KvGet> {
  static constexpr auto shared = sharing::when_worth_it;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// GET ?recurse [&limit=] [&after=]
struct kv_list : endpoint<m::KvList> {
  static constexpr auto shared = sharing::when_worth_it;
  static constexpr bool is_row_array = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// GET ?keys [&separator=] [&limit=] [&after=], or [&session=] that has locked them
struct kv_keys : endpoint<m::KvKeys> {
  static constexpr auto shared = sharing::when_worth_it;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// What ?stream=changes asks of the agent itself, as Server-Sent Events: GET [?recurse].
struct kv_news : endpoint<m::KvNewsQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
// Names of keys, and pages, are compared with what they were.
bool has_kv_news(const api_request& http);

// PUT [?flags=] [?ttl=] [?cas= | acquire= | release=]
struct kv_write : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// DELETE [?recurse | cas=]
struct kv_delete : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
