#include "gateway/http/kv/kv_history.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "gateway/http/kv/kv_key.hpp"
#include "gateway/http/page.hpp"
#include "gateway/http/write_endpoint.hpp"
#include "messages/cluster/feature_level.hpp"
#include "messages/command.pb.h"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/kv/key_rules.hpp"
#include "messages/kv/kv_change.hpp"
#include "messages/limit_reached.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::gateway {

namespace {

constexpr const char* takes_no_body = "This request takes query parameters, and no body";

m::failure bad_history_request(std::string why) {
  return {m::errc::bad_request, std::move(why)};
}

// These are parameters, since a path would be cleaned.
m::result<m::KvScope> parse_kv_scope(const api_request& http) {
  if (http.has("key") == http.has("prefix"))
    return bad_history_request("Give either ?key or ?prefix");
  m::KvScope scope;
  scope.set_is_prefix(http.has("prefix"));
  scope.set_name(std::string(scope.is_prefix() ? http.value("prefix") : http.value("key")));
  if (const auto valid = m::check_kv_key(scope.name(), scope.is_prefix()); !valid)
    return bad_history_request(valid.error().detail);
  return scope;
}

// 0: an optional one is absent.
m::result<std::uint64_t> parse_positive(const api_request& http, std::string_view name,
                                        bool is_required) {
  if (!http.has(name))
    return is_required
               ? m::result<std::uint64_t>(bad_history_request(fmt::format("Missing ?{}", name)))
               : 0;
  const auto number = parse_uint(http.value(name));
  if (!number || *number == 0)
    return bad_history_request(fmt::format("Invalid {}: must be a positive integer", name));
  return *number;
}

template <class Query>
m::result<Query> scoped_query(const api_request& http) {
  auto query = read_query<Query>(http);
  auto scope = query ? parse_kv_scope(http) : query.error();
  if (!scope)
    return scope.error();
  *query->mutable_scope() = *std::move(scope);
  return query;
}

m::result<void> check_wanted_entry(const m::KvWantedEntry& entry, const api_request& http) {
  const auto key = m::go_quote(entry.key());
  if (const auto valid = validate_key(entry.key());
      http.validates_keys && !entry.is_deleted() && !valid)
    return bad_history_request(key + ": " + valid.error().detail);
  if (entry.value().size() <= http.kv_value_bytes_max)
    return {};
  m::limit_reached<"kv_value_bytes_max">();
  return m::failure{m::errc::too_large,
                    fmt::format("the value of {} has {} bytes, and limits.kv_max_value_size is {}",
                                key, entry.value().size(), http.kv_value_bytes_max)};
}

m::result<m::KvApply> parse_kv_apply(const api_request& http) {
  const bool is_rollback = http.path.ends_with("/rollback");
  m::KvApply change;
  if (!is_rollback || !http.body.empty()) {
    if (auto decoded = decode_body(http, change); !decoded)
      return decoded.error();
  }
  auto scope = parse_kv_scope(http);
  if (!scope)
    return scope.error();
  *change.mutable_scope() = *std::move(scope);
  if (is_rollback) {
    const auto undone = parse_positive(http, "change", false);
    const auto index = undone ? parse_positive(http, "to", *undone == 0) : undone;
    if (!index)
      return index.error();
    change.set_rollback_to(*index);
    change.set_undo_of(*undone);
  }
  // The servers check it too, but a request that is too large would not reach them.
  if (auto valid = m::validate_kv_apply(change); !valid)
    return valid.error();
  for (const auto& entry : change.entries()) {
    if (auto valid = check_wanted_entry(entry, http); !valid)
      return valid.error();
  }
  return change;
}

}  // namespace

api_response kv_trackings_read::render(m::KvTrackings& found, const api_request& http) {
  return list_response(found.meta(), found.trackings(), http);
}

m::result<m::KvHistoryQuery> kv_changes_read::parse(api_request& http) {
  constexpr std::uint32_t default_limit = 100;
  auto query = scoped_query<m::KvHistoryQuery>(http);
  const auto page = query ? parse_page(http) : query.error();
  const auto after = page ? parse_positive(http, "after", false) : page.error();
  if (!after)
    return after.error();
  query->set_limit(page->limit() == 0 ? default_limit : page->limit());
  query->set_before(*after);
  return query;
}

api_response kv_changes_read::render(m::KvHistory& found, const api_request& http) {
  auto response = json_response(found, http.pretty);
  add_query_meta(response, found.meta());
  if (found.is_full() && !found.changes().empty())
    tell_next(std::to_string(found.changes().rbegin()->index()), response);
  return response;
}

m::result<m::KvDiffQuery> kv_diff_read::parse(api_request& http) {
  auto query = scoped_query<m::KvDiffQuery>(http);
  const auto from = query ? parse_positive(http, "from", true) : query.error();
  const auto to = from ? parse_positive(http, "to", false) : from;
  if (!to)
    return to.error();
  query->set_from(*from);
  query->set_to(*to);
  return query;
}

api_response kv_diff_read::render(m::KvDiff& found, const api_request& http) {
  return list_response(found.meta(), found.differences(), http);
}

m::result<m::KvValuesQuery> kv_values_read::parse(api_request& http) {
  auto query = scoped_query<m::KvValuesQuery>(http);
  const auto at = query ? parse_positive(http, "at", true) : query.error();
  if (!at)
    return at.error();
  query->set_at(*at);
  return query;
}

api_response kv_values_read::render(m::KvValues& found, const api_request& http) {
  return list_response(found.meta(), found.entries(), http);
}

m::result<m::Propose> parse_kv_tracking(const api_request& http, m::KvTrackingWrite::Verb verb) {
  if (!http.body.empty())
    return bad_history_request(takes_no_body);
  if (const auto scope = http.has("key") ? parse_kv_scope(http) : m::KvScope(); !scope)
    return scope.error();
  if (!http.has("prefix") && !http.has("key"))
    return bad_history_request("Missing ?prefix");
  if (!m::is_utf8(http.value("prefix")))
    return bad_history_request("a tracked prefix must be UTF-8: track the folder above it");
  auto propose = write_request<m::Propose>(http);
  const auto max_bytes = propose ? parse_positive(http, "max-bytes", false) : propose.error();
  const auto before = max_bytes ? parse_positive(http, "before", false) : max_bytes;
  if (!before)
    return before.error();
  auto& write = *propose->mutable_command()->mutable_kv_tracking();
  write.set_verb(http.has("key") ? m::KvTrackingWrite::PURGE_KEY : verb);
  write.set_key(std::string(http.value("key")));
  write.set_prefix(std::string(http.value("prefix")));
  write.set_max_bytes(*max_bytes);
  write.set_before(*before);
  if (http.has("max-age")) {
    const auto age = m::parse_go_duration(http.value("max-age"));
    if (!age || age->count() <= 0)
      return bad_history_request("Invalid max-age: must be a positive duration, such as 720h");
    write.set_max_age(age->count());
  }
  return propose;
}

api_response render_kv_tracking(const m::CommandResult& outcome) {
  return outcome.error().empty() ? json_text_response("true") : refusal_response(outcome);
}

m::result<m::Propose> kv_change_write::parse(api_request& http) {
  auto propose = write_request<m::Propose>(http);
  auto change = propose ? parse_kv_apply(http) : propose.error();
  if (!change)
    return change.error();
  auto& command = *propose->mutable_command();
  auto* field = m::needs_kv_review(*change) ? command.mutable_level_10_kv_apply()
                                            : command.mutable_kv_apply();
  *field = *std::move(change);
  return propose;
}

api_response kv_change_write::render(m::CommandResult& outcome, const api_request& http) {
  return outcome.error().empty() ? json_response(outcome.kv_plan(), http.pretty)
                                 : refusal_response(outcome);
}

// It has no read options: an outdated plan would only fail at the write.
m::result<m::KvPlanQuery> kv_change_dry_run::parse(api_request& http) {
  auto query = write_request<m::KvPlanQuery>(http);
  auto change = query ? parse_kv_apply(http) : query.error();
  if (!change)
    return change.error();
  *query->mutable_change() = *std::move(change);
  return query;
}

api_response kv_change_dry_run::render(m::KvPlan& plan, const api_request& http) {
  if (http.has("change") && !plan.can_undo())
    return render_failure(m::needs_finalized_upgrade());
  return json_response(plan, http.pretty);
}

m::result<m::Propose> kv_resolve_write::parse(api_request& http) {
  if (!http.body.empty())
    return bad_history_request(takes_no_body);
  auto propose = write_request<m::Propose>(http);
  auto scope = propose ? parse_kv_scope(http) : propose.error();
  const auto change = scope ? parse_positive(http, "change", false) : scope.error();
  if (!change)
    return change.error();
  auto& resolve = *propose->mutable_command()->mutable_kv_resolve();
  *resolve.mutable_scope() = *std::move(scope);
  resolve.set_reverts(http.path.ends_with("/revert"));
  resolve.set_change(*change);
  return propose;
}

api_response kv_resolve_write::render(m::CommandResult& outcome, const api_request& http) {
  return outcome.error().empty() ? json_response(outcome.kv_resolved(), http.pretty)
                                 : refusal_response(outcome);
}

}  // namespace troupe::gateway
