// The routes of this folder's endpoints.
#include "gateway/http/kv/kv.hpp"
#include "gateway/http/kv/kv_history.hpp"
#include "gateway/http/kv/kv_quota.hpp"
#include "gateway/http/route_table.hpp"

namespace troupe::gateway::routing {

namespace {

void read_kv(gateway& self, exchange& what) {
  if (wants_stream(what))
    serve_stream(self, what);
  else if (what.request.has("stream"))  // what a stream itself asks
    serve<kv_news>(self, what);
  else if (what.request.has("keys"))
    serve<kv_keys>(self, what);
  else if (what.request.has("recurse"))
    serve<kv_list>(self, what);
  else
    serve<kv_read>(self, what);
}

void change_kv(gateway& self, exchange& what) {
  const auto& http = what.request;
  const auto is_dry_run = parse_switch(http, "dry-run");
  if (!is_dry_run)
    respond(self, what, render_failure(is_dry_run.error()));
  else if (*is_dry_run)
    serve<kv_change_dry_run>(self, what);
  else
    serve<kv_change_write>(self, what);
}

using kv_track = kv_tracking_write<m::KvTrackingWrite::TRACK>;
using kv_untrack = kv_tracking_write<m::KvTrackingWrite::UNTRACK>;
using kv_purge = kv_tracking_write<m::KvTrackingWrite::PURGE>;

constexpr route_traits kv_value_route{body_kind::kv_value, admit_as::method, url_only};
constexpr audited_fields kv_apply_objects[] = {{"KvWantedEntry", "key", "key", ""}};
constexpr route_traits kv_apply_route{body_kind::stored, admit_as::method, kv_apply_objects};

// clang-format off
constexpr route all_kv_routes[] = {
    {"/v1/kv/", {{{GET, &read_kv}, put<kv_write>, del<kv_delete>}}, kv_value_route},
    {"/v1/kv-apply", {{{PUT, &change_kv}}}, kv_apply_route},
    {"/v1/kv-history/rollback", {{{PUT, &change_kv}}}, plain_route},
    {"/v1/kv-history/tracked", {{get<kv_trackings_read>, put<kv_track>, del<kv_untrack>}}, plain_route},
    {"/v1/kv-history/changes", {{get<kv_changes_read>, del<kv_purge>}}, plain_route},
    {"/v1/kv-history/diff", {{get<kv_diff_read>}}},
    {"/v1/kv-history/values", {{get<kv_values_read>}}},
    {"/v1/kv-quota", {{get<kv_quotas_read>, put<kv_quota_write>, del<kv_quota_delete>}}, plain_route},
};
// clang-format on

}  // namespace

route_table kv_routes() {
  return all_kv_routes;
}

}  // namespace troupe::gateway::routing
