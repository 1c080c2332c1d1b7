#include "gateway/cli/kv_change/replaced_keys.hpp"

#include <set>
#include <string>
#include <string_view>

#include <fmt/core.h>

#include "actors/system/url_query.hpp"
#include "gateway/cli/kv_change/diff_text.hpp"
#include "gateway/cli/kv_change/kv_scope.hpp"
#include "messages/error_reason.hpp"

namespace troupe::gateway::cli {

namespace {

bool is_replaced(const input_shape& shape, std::string_view key) {
  if (shape.maps.contains(key) || shape.lists.contains(key))
    return true;
  for (auto end = key.find('/'); end != std::string_view::npos; end = key.find('/', end + 1)) {
    if (shape.values.contains(key.substr(0, end)) || shape.lists.contains(key.substr(0, end)))
      return true;
  }
  return false;
}

enum class key_listing : std::uint8_t { whole, filtered, denied };

messages::result<key_listing> list_replaced(const api_client& client, const std::string& prefix,
                                            const input_shape& shape,
                                            std::set<std::string>& found) {
  const auto response = client.quiet().expect<string_list>(
      "GET", key_path(prefix), {{"keys", ""}, {"url-encoded", ""}, {"consistent", ""}}, {},
      {200, 404});
  if (!response && response.error().reason == messages::error_reason::permission_denied)
    return key_listing::denied;
  if (!response)
    return response.error();
  for (const auto& encoded : response->value) {
    std::string key;
    if (!actors::percent_decode(encoded, false, key))
      return unreadable_response("GET", key_path(prefix), "a name is not percent-encoded");
    if (key.starts_with(prefix) && is_replaced(shape, key))
      found.insert(std::move(key));
  }
  return response->is_filtered ? key_listing::filtered : key_listing::whole;
}

}  // namespace

messages::result<void> add_replaced_keys(const command_context& ctx, const input_shape& shape,
                                         messages::KvApply& change) {
  if (change.prune() || (shape.values.empty() && shape.lists.empty() && shape.maps.empty()))
    return {};
  std::set<std::string> replaced;
  const auto all = list_replaced(ctx.client, change.scope().name(), shape, replaced);
  if (!all)
    return all.error();
  // The hidden keys may be those of another team, beside this file's.
  for (const auto& list : *all == key_listing::whole ? input_shape::names() : shape.lists) {
    const auto items = list_replaced(ctx.client, list + "/", shape, replaced);
    if (!items)
      return items.error();
    if (*items != key_listing::whole)
      return messages::failure{
          messages::errc::forbidden,
          fmt::format("the list {} cannot be replaced, because this token may not list all its "
                      "keys. It needs key:read on them, or key:list with the list policy",
                      printable_key(list))};
  }
  if (*all == key_listing::denied)
    ctx.err(fmt::format(
        "Warning: this token lacks key:list on {}, so the old keys stay where a value replaces a "
        "map, or a map a value.\n",
        scope_text(change.scope())));
  for (const auto& each : change.entries())
    replaced.erase(each.key());
  for (const auto& key : replaced) {
    auto& entry = *change.add_entries();
    entry.set_key(key);
    entry.set_is_deleted(true);
  }
  return {};
}

}  // namespace troupe::gateway::cli
