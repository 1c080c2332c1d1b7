// /v1/kv-apply and /v1/kv-history/: atomic changes, and the history of tracked prefixes.
#pragma once

#include "actors/kv_shard/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

template <class Request>
struct kv_history_endpoint {
  using message = Request;
  using reply = actors::answer_to<Request>;
  static constexpr auto ask = target::router;
};

struct kv_trackings_read : kv_history_endpoint<m::KvTrackingsQuery> {
  static m::result<message> parse(api_request& http) { return read_query<message>(http); }
  static api_response render(reply& found, const api_request& http);
};

struct kv_changes_read : kv_history_endpoint<m::KvHistoryQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& found, const api_request& http);
};

struct kv_diff_read : kv_history_endpoint<m::KvDiffQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& found, const api_request& http);
};

struct kv_values_read : kv_history_endpoint<m::KvValuesQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& found, const api_request& http);
};

m::result<m::Propose> parse_kv_tracking(const api_request& http, m::KvTrackingWrite::Verb verb);
api_response render_kv_tracking(const m::CommandResult& outcome);

template <m::KvTrackingWrite::Verb Verb>
struct kv_tracking_write : kv_history_endpoint<m::Propose> {
  static m::result<message> parse(api_request& http) { return parse_kv_tracking(http, Verb); }
  static api_response render(reply& outcome, const api_request& /*http*/) {
    return render_kv_tracking(outcome);
  }
};

// These two serve both an apply and a rollback, by the path.
struct kv_change_write : kv_history_endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& outcome, const api_request& http);
};

struct kv_change_dry_run : kv_history_endpoint<m::KvPlanQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& plan, const api_request& http);
};

// Accepts or reverts, by the path.
struct kv_resolve_write : kv_history_endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& outcome, const api_request& http);
};

}  // namespace troupe::gateway
