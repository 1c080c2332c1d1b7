// /v1/kv-quota: the quotas of folders, with their usage.
#pragma once

#include "actors/kv_shard/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

struct kv_quotas_read {
  using message = m::KvQuotasQuery;
  using reply = actors::answer_to<message>;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http) { return read_query<message>(http); }
  static api_response render(reply& found, const api_request& http);
};

struct kv_quota_write {
  using message = m::Propose;
  using reply = actors::answer_to<message>;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& outcome, const api_request& http);
};

struct kv_quota_delete : kv_quota_write {
  static m::result<message> parse(api_request& http);
};

}  // namespace troupe::gateway
