// kv track, untrack, purge, history and diff.
#include <chrono>
#include <optional>

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "gateway/cli/kv_change/diff_text.hpp"
#include "gateway/cli/kv_change/kv_scope.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_time.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/kv/kv_change.hpp"
#include "messages/limits/kv_history.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr const char* tracked_path = "/v1/kv-history/tracked";
constexpr const char* changes_path = "/v1/kv-history/changes";
constexpr const char* one_folder = "give one folder, or / for all keys";

int list_tracked(const command_context& ctx) {
  const auto response = ctx.client.expect<std::vector<messages::KvTracking>>("GET", tracked_path);
  if (!response)
    return failed_kv_request(ctx, "Error listing the tracked prefixes", response.error());
  std::vector<std::vector<std::string>> rows{
      {"Prefix", "Changes", "Bytes", "Kept From", "Max Age", "Max Bytes"}};
  for (const auto& each : response->value)
    rows.push_back({scope_text(folder_scope(each.prefix())), std::to_string(each.changes()),
                    std::to_string(each.bytes()), std::to_string(each.kept_from()),
                    messages::to_go_duration(std::chrono::nanoseconds(each.max_age())),
                    std::to_string(each.max_bytes())});
  if (ctx.is_json())
    show_json(std::string_view(response->body), ctx);
  else
    ctx.out(rows.size() == 1 ? "No prefix is tracked.\n" : table(rows));
  return 0;
}

int change_tracking(const command_context& ctx, const char* method, const char* path,
                    api_client::parameters query, const char* done) {
  if (ctx.flags.rest().empty() || ctx.flags.rest().front().empty())
    return wrong_usage(ctx, one_folder);
  const auto scope = folder_scope(ctx.flags.rest().front());
  query.emplace_back("prefix", scope.name());
  if (const auto response = ctx.client.expect(method, path, std::move(query)); !response)
    return failed_kv_request(ctx, "Error changing the history of " + scope_text(scope),
                             response.error());
  ctx.out(fmt::format("Success! {} {}\n", done, scope_text(scope)));
  return 0;
}

int kv_track(command_context& ctx) {
  std::optional<std::chrono::nanoseconds> max_age;
  std::optional<std::uint64_t> max_bytes;
  ctx.flags
      .add("max-age", &max_age, "Drop changes that are older. At first 2160h, which is 90 days.")
      .add("max-bytes", &max_bytes, "Drop the oldest changes beyond this size. At first 16 MiB.");
  ctx.add_format_flag("Output format of the list: pretty or json.");
  if (const auto done = ctx.parse())
    return *done;
  api_client::parameters query;
  if (max_age)
    query.emplace_back("max-age", messages::to_go_duration(*max_age));
  if (max_bytes)
    query.emplace_back("max-bytes", std::to_string(*max_bytes));
  if (ctx.flags.rest().empty() && query.empty())
    return list_tracked(ctx);
  return change_tracking(ctx, "PUT", tracked_path, std::move(query), "Keeping the history of");
}

int kv_untrack(command_context& ctx) {
  if (const auto done = ctx.parse())
    return *done;
  return change_tracking(ctx, "DELETE", tracked_path, {}, "Deleted and ended the history of");
}

int kv_purge(command_context& ctx) {
  std::optional<std::uint64_t> before;
  std::optional<std::string> key;
  ctx.flags.add("before", &before, "Keep the state at this index, and later changes.")
      .add("key", &key, "In place of PREFIX: delete only the old values of this key.");
  if (const auto done = ctx.parse())
    return *done;
  api_client::parameters query;
  if (before)
    query.emplace_back("before", std::to_string(*before));
  if (!key)
    return change_tracking(ctx, "DELETE", changes_path, std::move(query), "Purged the history of");
  if (key->empty() || !ctx.flags.rest().empty())
    return wrong_usage(ctx, "give either a folder, or -key with a name");
  const auto scope = key_scope(*key);
  query.emplace_back("key", scope.name());
  if (const auto response = ctx.client.expect("DELETE", changes_path, std::move(query)); !response)
    return failed_kv_request(ctx, "Error purging " + scope_text(scope), response.error());
  ctx.out(fmt::format(
      "Success! Purged the old values of {}. Its current value, if any, enters the history with "
      "its next change.\n",
      scope_text(scope)));
  return 0;
}

std::string changed_keys_text(const messages::KvChange& change) {
  constexpr int shown_max = 3;
  std::vector<std::string> names;
  for (int i = 0; i < std::min(change.keys_size(), shown_max); ++i) {
    const auto& each = change.keys(i);
    const auto* kept_sign = each.action() == "deleted" ? "-" : "~";
    names.push_back((each.action() == "created" ? "+" : kept_sign) + printable_key(each.key()));
  }
  if (change.key_count() > names.size())
    names.push_back(fmt::format("and {} more", change.key_count() - names.size()));
  return fmt::format("{}", fmt::join(names, " "));
}

std::vector<std::string> history_row(const messages::KvChange& change) {
  constexpr std::int64_t ns_per_second = 1'000'000'000;
  const auto or_dash = [](const std::string& text) {
    return text.empty() ? "-" : messages::in_one_line(text);
  };
  std::string time;
  messages::append_go_time(time, change.time() / ns_per_second * ns_per_second);
  return {std::to_string(change.index()),
          time,
          or_dash(change.kind()) +
              (change.rollback_to() == 0 ? "" : fmt::format(" to {}", change.rollback_to())) +
              (change.undo_of() == 0 ? "" : fmt::format(" of {}", change.undo_of())),
          or_dash(messages::author_text(change)),
          or_dash(change.message()),
          or_dash(changed_keys_text(change))};
}

int kv_history(command_context& ctx) {
  std::uint64_t limit = 20;
  ctx.flags.add("limit", &limit, "Show at most this many of the latest changes; 0 shows all.");
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto scope = scope_argument(ctx);
  if (!scope)
    return wrong_usage(ctx, scope.error().detail);
  messages::KvHistory all;
  const std::uint64_t wanted = limit == 0 ? UINT64_MAX : limit;
  bool has_more = true;
  while (has_more && std::cmp_less(all.changes_size(), wanted)) {
    const auto page =
        std::min<std::uint64_t>(wanted - all.changes_size(), messages::limits::kv_history_page_max);
    auto query = scope_query(*scope);
    query.emplace_back("limit", std::to_string(page));
    if (!all.changes().empty())
      query.emplace_back("after", std::to_string(all.changes().rbegin()->index()));
    const auto response = ctx.client.expect<messages::KvHistory>("GET", changes_path, query);
    if (!response)
      return failed_kv_request(ctx, "Error reading the history", response.error());
    has_more = std::cmp_equal(response->value.changes_size(), page);
    all.MergeFrom(response->value);
  }
  if (ctx.is_json()) {
    show_json(std::string_view(messages::to_json(all)), ctx);
    return 0;
  }
  std::vector<std::vector<std::string>> rows{
      {"Index", "Time", "Kind", "Author", "Message", "Keys"}};
  for (const auto& each : all.changes())
    rows.push_back(history_row(each));
  ctx.out(rows.size() == 1 ? "No changes.\n" : table(rows));
  ctx.out(fmt::format("{}History begins at index {}.\n",
                      has_more ? "Raise -limit for older changes. " : "", all.kept_from()));
  return 0;
}

int kv_diff(command_context& ctx) {
  std::uint64_t change = 0;
  std::uint64_t from = 0;
  std::optional<std::uint64_t> to;
  bool hides_values = false;
  ctx.flags.add("change", &change, "Show what the change at this index did.")
      .add("from", &from, "Compare the state at this index with that at -to.")
      .add("to", &to, "With -from: the other index. Default: now.")
      .add("hide-values", &hides_values, "Print only the names of the keys.");
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto scope = scope_argument(ctx);
  if (!scope)
    return wrong_usage(ctx, scope.error().detail);
  if ((change == 0) == (from == 0) || (change != 0 && to))
    return wrong_usage(ctx, "give either -change or -from, with an index from `kv history`");
  auto query = scope_query(*scope);
  query.emplace_back("from", std::to_string(change == 0 ? from : change - 1));
  if (change != 0 || to)
    query.emplace_back("to", std::to_string(to.value_or(change)));
  auto response =
      ctx.client.expect<std::vector<messages::KvDifference>>("GET", "/v1/kv-history/diff", query);
  if (!response)
    return failed_kv_request(ctx, "Error reading the diff", response.error());
  if (change != 0 && response->value.empty())
    return wrong_usage(ctx, fmt::format("no change at index {} has touched a visible key of {}",
                                        change, scope_text(*scope)));
  difference_rows differences(response->value.begin(), response->value.end());
  if (hides_values)
    hide_values(differences);
  if (!ctx.is_json()) {
    ctx.out(differences.empty() ? "No differences.\n" : diff_text(differences, hides_values));
    return 0;
  }
  std::vector<std::string> rows;
  for (const auto& each : differences)
    rows.push_back(messages::to_json(each));
  show_json(std::string_view(fmt::format("[{}]", fmt::join(rows, ","))), ctx);
  return 0;
}

}  // namespace

std::vector<command> kv_history_commands() {
  return {
      {"kv track", "Keep the history of a prefix, or list those that have one",
       syntax::strict("[options] [PREFIX]"),
       "From now on, records every change under the prefix with its old values. Run it again to "
       "change the limits. It needs operator:write, and write access to all keys under the "
       "prefix.\n\nOld values stay readable for every token that may read the key, and are in "
       "snapshots. Leave out prefixes with secrets.",
       "$0 kv track app/\n$0 kv track -max-age=8760h app/\n$0 kv track", kv_track},
      {"kv untrack", "Delete the history of a prefix, and keep no more",
       syntax::strict("[options] PREFIX"),
       "The keys stay. It needs the permissions of `$0 kv track`.", "$0 kv untrack app/",
       kv_untrack},
      {"kv purge", "Delete the history of a prefix or key", syntax::strict("[options] [PREFIX]"),
       "Deletes old values, as after a secret was written by mistake. The keys stay, and so does "
       "the tracking, so overwrite a secret first. It needs the permissions of `$0 kv track`.",
       "$0 kv purge -key=app/db/password\n$0 kv purge app/\n$0 kv purge -before=407 app/",
       kv_purge},
      {"kv history", "List the changes of a key or prefix",
       syntax::strict("[options] KEY_OR_PREFIX"),
       "Prints the latest changes with their index, time, author, message and keys: + is created, "
       "~ updated and - deleted. A prefix has a final slash, and must be tracked or inside a "
       "tracked one.",
       "$0 kv history app/\n$0 kv history -limit=0 app/limit", kv_history},
      {"kv diff", "Show how a key or prefix has changed", syntax::strict("[options] KEY_OR_PREFIX"),
       "Prints what one change did, or the differences between two indexes. It fails if that "
       "history is gone.",
       "$0 kv diff -change=412 app/\n$0 kv diff -from=407 app/", kv_diff},
  };
}

}  // namespace troupe::gateway::cli
