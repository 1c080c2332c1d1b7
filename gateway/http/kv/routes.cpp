// The routes of this folder's endpoints.
#include "gateway/http/kv/kv.hpp"
#include "gateway/http/kv/kv_history.hpp"
#include "gateway/http/kv/kv_quota.hpp"
#include "gateway/http/operation.hpp"
#include "gateway/http/serve.hpp"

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
constexpr operation kv_operations[] = {
    {section::kv, "GET /v1/kv/{key}", read_kv,
     {.summary = "Read a key, or list keys",
      .acl = "key:read; lists are filtered by it, and need key:list with acl.enable_key_list_policy",
      .query = "@blocking @paged recurse keys raw separator session stream url-encoded exact-name",
      .response = "KvEntry[]|string[] text/plain", .returns = "Entries; names with ?keys; the value with ?raw.",
      .statuses = {{{404, "No such key."}}}}},
    {section::kv, "PUT /v1/kv/{key}", serve<kv_write>, kv_value_route,
     {.summary = "Write a key, or acquire or release its lock", .acl = "key:write",
      .query = "dc flags cas acquire release ttl exact-name", .optional_body = "application/octet-stream",
      .response = "boolean", .returns = "false if ?cas, ?acquire or ?release failed."}},
    {section::kv, "DELETE /v1/kv/{key}", serve<kv_delete>, kv_value_route,
     {.summary = "Delete a key or a prefix", .acl = "key:write, with ?recurse on every key under the prefix",
      .query = "dc recurse cas exact-name", .response = "boolean", .returns = "false if ?cas failed."}},
    {section::kv, "PUT /v1/kv-apply", change_kv, kv_apply_route,
     {.summary = "Change many keys atomically",
      .description = "Writes the entries that differ, and with Prune deletes the other keys under the prefix. Keys "
                     "are whole names. With the Digest of a dry run, it fails unless it would do the same. "
                     "A key that a session holds is not deleted, but listed in Skipped. A Watch is recorded with "
                     "the change, and later dry runs return it until it is accepted.",
      .acl = "key:write on each entry, with Prune on every key under the prefix, and with Watch on the key or prefix "
             "itself; key:read in its place for a dry run",
      .query = "dc key/history prefix/history dry-run", .refuses_other_parameters = true, .body = "KvApply",
      .response = "KvPlan",
      .statuses = {{{409, "Nothing was written. X-Troupe-Error-Reason is concurrent_change, key_locked, "
                          "would_empty_prefix or upgrade_not_finalized."}}}}},
    {section::kv, "PUT /v1/kv-apply/accept", serve<kv_resolve_write>, plain_route,
     {.summary = "Accept unverified changes, and keys that shadow their source",
      .acl = "key:write on the key, or on every key under the prefix; with ?change, on the prefix itself",
      .query = "dc key/history prefix/history change/accept", .refuses_other_parameters = true,
      .response = "KvResolved"}},
    {section::kv, "PUT /v1/kv-apply/revert", serve<kv_resolve_write>, plain_route,
     {.summary = "Replicate the keys again that an apply or rollback has detached from their source",
      .acl = "key:write on the key, or on every key under the prefix", .query = "dc key/history prefix/history",
      .refuses_other_parameters = true, .response = "KvResolved"}},
    {section::kv, "PUT /v1/kv-history/rollback", change_kv, plain_route,
     {.summary = "Restore a key or prefix as it was at an index, or undo one change",
      .description = "One new, atomic change. The body may have Message, Force and Digest.",
      .acl = "key:write on the key, or on every key under the prefix; key:read in its place for a dry run",
      .query = "dc key/history prefix/history to/rollback change/undo dry-run", .refuses_other_parameters = true,
      .optional_body = "KvApply", .response = "KvPlan",
      .statuses = {{{409, "Nothing was written. X-Troupe-Error-Reason is not_tracked, history_gone, or as for PUT "
                          "/v1/kv-apply."}}}}},
    {section::kv, "GET /v1/kv-history/tracked", serve<kv_trackings_read>,
     {.summary = "List the prefixes that have a history", .acl = "filtered by key:read on the prefix",
      .query = "@blocking", .response = "KvTracking[]"}},
    {section::kv, "PUT /v1/kv-history/tracked", serve<kv_track>, plain_route,
     {.summary = "Keep the history of a prefix, or change its limits",
      .acl = "operator:write, and key:write on every key under the prefix",
      .query = "dc prefix/tracked! max-age max-bytes", .refuses_other_parameters = true, .response = "boolean"}},
    {section::kv, "DELETE /v1/kv-history/tracked", serve<kv_untrack>, plain_route,
     {.summary = "Delete the history of a prefix, and keep no more",
      .acl = "operator:write, and key:write on every key under the prefix", .query = "dc prefix/tracked!",
      .refuses_other_parameters = true, .response = "boolean"}},
    {section::kv, "GET /v1/kv-history/changes", serve<kv_changes_read>,
     {.summary = "List the changes of a key or prefix, the newest first",
      .description = "A page has 100 changes by default, and at most 1,000. Keys lists the first 100 of KeyCount.",
      .acl = "key:read on the key or prefix, or key:list on a prefix with acl.enable_key_list_policy; filtered by "
             "key:read", .query = "@blocking @paged key/history prefix/history", .response = "KvHistory",
      .statuses = {{{409, "X-Troupe-Error-Reason is not_tracked or history_gone."}}}}},
    {section::kv, "DELETE /v1/kv-history/changes", serve<kv_purge>, plain_route,
     {.summary = "Purge the history of a prefix, or the old values of one key",
      .acl = "operator:write, and key:write on the key, or on every key under the prefix",
      .query = "dc prefix/tracked key/history before", .refuses_other_parameters = true, .response = "boolean"}},
    {section::kv, "GET /v1/kv-history/diff", serve<kv_diff_read>,
     {.summary = "Compare a key or prefix at two indexes",
      .acl = "key:read on the key or prefix, or key:list on a prefix with acl.enable_key_list_policy; filtered by "
             "key:read", .query = "@blocking key/history prefix/history from! to/diff", .response = "KvDifference[]",
      .statuses = {{{409, "X-Troupe-Error-Reason is not_tracked or history_gone."}}}}},
    {section::kv, "GET /v1/kv-history/values", serve<kv_values_read>,
     {.summary = "Read a key or prefix as it was at an index",
      .acl = "key:read on the key or prefix, or key:list on a prefix with acl.enable_key_list_policy; filtered by "
             "key:read", .query = "@blocking key/history prefix/history at!", .response = "KvPastEntry[]",
      .statuses = {{{409, "X-Troupe-Error-Reason is not_tracked or history_gone."}}}}},
    {section::kv, "GET /v1/kv-quota", serve<kv_quotas_read>,
     {.summary = "List the quotas of prefixes, with their usage",
      .acl = "filtered by operator:read, or key:read on the prefix", .query = "@blocking", .response = "KvQuota[]"}},
    {section::kv, "PUT /v1/kv-quota", serve<kv_quota_write>, plain_route,
     {.summary = "Set the quota of a prefix", .description = "A limit that is omitted stays as it is.",
      .acl = "operator:write", .query = "dc prefix/tracked! max-bytes/quota max-keys", .refuses_other_parameters = true,
      .response = "boolean"}},
    {section::kv, "DELETE /v1/kv-quota", serve<kv_quota_delete>, plain_route,
     {.summary = "Delete the quota of a prefix", .description = "Returns false if it had none.",
      .acl = "operator:write", .query = "dc prefix/tracked!", .refuses_other_parameters = true, .response = "boolean"}},
};

constexpr api_definition kv_definitions[] = {
    define_parameter("acquire", "string", "ID of a session that acquires the key's lock."),
    define_parameter("at", "integer", "The index whose state to read."),
    define_parameter("before", "integer", "Keep the state at this index, and later changes. Default: keep nothing."),
    define_parameter("change/accept", "integer", "Only end the watch of the change at this index."),
    define_parameter("change/undo", "integer", "The index of the one change to undo. Give this or ?to."),
    define_parameter("dry-run", "flag", "Return the differences, and write nothing."),
    define_parameter("exact-name", "string", "The name, taken literally. The path has %7F in its place."),
    define_parameter("flags", "integer", "Unsigned 64-bit number to store with the key."),
    define_parameter("from", "integer", "The index to compare from."),
    define_parameter("key/history", "string", "One key. Give this or ?prefix."),
    define_parameter("keys", "flag", "List the key names under the prefix."),
    define_parameter("max-age", "string", "Drop changes that are older than this duration. At first 2160h."),
    define_parameter("max-bytes", "integer", "Drop the oldest changes beyond this size. At first 16777216."),
    define_parameter("max-bytes/quota", "string",
        "The most bytes of keys and values, such as 1048576 or 10MiB. 0 is no limit."),
    define_parameter("max-keys", "integer", "The most keys. 0 is no limit."),
    define_parameter("prefix/history", "string", "Every key that starts with this. Give this or ?key."),
    define_parameter("prefix/tracked", "string", "A folder with its final slash, or empty for all keys."),
    define_parameter("raw", "flag", "Return only the value."),
    define_parameter("recurse", "flag", "Treat the key as a prefix."),
    define_parameter("release", "string", "ID of the session that releases the key's lock."),
    define_parameter("separator", "string", "With ?keys, list names only up to this separator."),
    define_parameter("session", "string", "With ?keys, only keys locked by this session."),
    define_parameter("to/diff", "integer", "The index to compare with. Default: the current one."),
    define_parameter("to/rollback", "integer", "The index whose state to restore. Give this or ?change."),
    define_parameter("ttl", "string", "Delete the key after this duration."),
    define_parameter("url-encoded", "flag",
        "With ?keys, percent-encode the names, which keeps bytes that are not UTF-8."),
    define_field("KvEntry", "Flags", "Unsigned: values from 2^63 do not fit an int64."),
};
// clang-format on

}  // namespace

route_table kv_routes() {
  return {kv_operations, kv_definitions};
}

}  // namespace troupe::gateway::routing
