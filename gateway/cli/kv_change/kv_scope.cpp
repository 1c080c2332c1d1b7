#include "gateway/cli/kv_change/kv_scope.hpp"

#include <fmt/core.h>

#include "gateway/cli/json_text.hpp"
#include "gateway/cli/kv_change/diff_text.hpp"
#include "messages/error_reason.hpp"
#include "messages/kv/history_feature.hpp"

namespace troupe::gateway::cli {

namespace {

// Restores are listed under every name, so a few changes are read.
messages::result<messages::KvHistory> latest_changes(const api_client& client,
                                                     const messages::KvScope& scope) {
  auto query = scope_query(scope);
  query.emplace_back("limit", "100");
  auto response =
      client.quiet().expect<messages::KvHistory>("GET", "/v1/kv-history/changes", query);
  if (!response)
    return response.error();
  return std::move(response->value);
}

bool has_changed_keys(const messages::result<messages::KvHistory>& history) {
  return history && std::ranges::any_of(history->changes(),
                                        [](const auto& each) { return each.key_count() > 0; });
}

}  // namespace

bool is_unknown_name(const api_client& client, const messages::KvScope& scope) {
  const auto history = latest_changes(client, scope);
  if (!history || has_changed_keys(history))
    return false;
  auto query = scope_query(scope);
  query.emplace_back("at", std::to_string(history->kept_from()));
  const auto values = client.quiet().expect<object_list>("GET", "/v1/kv-history/values", query);
  return values && !values->is_filtered && values->value.empty();
}

messages::KvScope folder_scope(std::string name) {
  if (name.starts_with('/'))
    name.erase(0, 1);
  messages::KvScope scope;
  scope.set_name(name.empty() || name.ends_with('/') ? name : name + "/");
  scope.set_is_prefix(true);
  return scope;
}

messages::KvScope key_scope(std::string name) {
  if (name.starts_with('/'))
    name.erase(0, 1);
  messages::KvScope scope;
  scope.set_name(std::move(name));
  return scope;
}

messages::result<messages::KvScope> scope_argument(const command_context& ctx) {
  const auto& words = ctx.flags.rest();
  const auto folder = folder_scope(words.front());
  if (words.front().ends_with('/'))
    return folder;
  const auto key = key_scope(words.front());
  // This only improves an error, so a lookup that fails decides nothing.
  if (has_changed_keys(latest_changes(ctx.client, key)) ||
      !has_changed_keys(latest_changes(ctx.client, folder)))
    return key;
  return messages::failure{
      messages::errc::bad_request,
      fmt::format("the key {} has no history, but the folder {} has: add the final slash",
                  scope_text(key), scope_text(folder))};
}

api_client::parameters scope_query(const messages::KvScope& scope) {
  return {{scope.is_prefix() ? "prefix" : "key", scope.name()}};
}

std::string scope_text(const messages::KvScope& scope) {
  return scope.name().empty() ? "/" : printable_key(scope.name());
}

int failed_kv_request(const terminal& with, std::string_view doing, const messages::failure& why) {
  failed_request(with, doing, why);
  if (why.http_status == 404)
    with.err("This command needs an agent of a later version of troupe.\n");
  if (why.reason == messages::reasons::would_empty_prefix)
    with.err("Give -force to delete them.\n");
  return 1;
}

}  // namespace troupe::gateway::cli
