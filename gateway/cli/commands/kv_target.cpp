#include "gateway/cli/commands/kv_target.hpp"

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "gateway/http/exact_name.hpp"
#include "gateway/http/kv/kv_key.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/txn/txn.pb.h"

namespace troupe::gateway::cli {

namespace {

bool is_plain_key(const std::string& key) {
  return fits_in_path(key) && validate_key(key);
}

kv_target exact_kv_target(const std::string& key) {
  return {key, is_plain_key(key) ? key_path(key) : exact_name_target(key_path(""), key)};
}

// A transaction takes a key literally in every version. 409: it is missing, or denied.
messages::result<bool> is_key_visible_in_txn(const api_client& client, const std::string& key,
                                             bool is_prefix) {
  messages::TxnKvOp read;
  read.set_verb(is_prefix ? "get-tree" : "get");
  read.set_key(key);
  const auto response = client.quiet().expect<json_object>(
      "PUT", "/v1/txn", {}, "[{\"KV\":" + messages::to_json(read) + "}]", {200, 403, 409});
  if (!response)
    return response.error();
  return !objects_in(response->value, "Results").empty();
}

// Whether this caller can see the key. Agents without exact names respond with 400.
messages::result<bool> is_key_visible(const api_client& client, const std::string& key,
                                      bool is_prefix) {
  api_client::parameters query;
  if (is_prefix)
    query = {{"keys", ""}, {"separator", "/"}};
  const auto response =
      client.quiet().expect("GET", exact_kv_target(key).path, query, {}, {200, 400, 403, 404});
  if (!response)
    return response.error();
  if (response->status == 400)
    return is_key_visible_in_txn(client, key, is_prefix);
  return response->status == 200;
}

}  // namespace

void kv_argument::add_flag(messages::go_flags& flags) {
  flags.add("exact", &is_exact,
            "Take the key literally, including a leading slash, repeated slashes, dot segments and "
            "surrounding spaces.");
}

messages::result<kv_target> find_kv_target(const api_client& client, const std::string& name,
                                           const kv_argument& how, const terminal& with) {
  if (how.is_exact || is_plain_key(name))
    return exact_kv_target(name);
  const auto relative = name.substr(name.starts_with('/') ? 1 : 0);
  kv_target normalized{clean_key(relative), key_path(relative)};
  const auto is_stored = is_key_visible(client, name, how.is_prefix);
  if (!is_stored)
    return is_stored.error();
  // An older agent would carry this out.
  if (!*is_stored && how.action == kv_action::remove && climbs_out(name, how.is_prefix))
    return messages::failure{messages::errc::bad_request,
                             "no such key was found, and its dot segments lead to other keys"};
  if (!*is_stored)
    return normalized;
  const auto other = clean_key(name);
  if (other == name || climbs_out(name, how.is_prefix))
    return exact_kv_target(name);
  // A write could also be meant to create the other key.
  if (how.action != kv_action::write) {
    const auto has_other = is_key_visible(client, other, how.is_prefix);
    if (!has_other)
      return has_other.error();
    if (!*has_other)
      return exact_kv_target(name);
  }
  const auto ambiguity = fmt::format(
      "{0} is stored under that name, but is also a way to write {1}. Use -exact for {0}",
      messages::go_quote(name), messages::go_quote(other));
  if (how.action != kv_action::read)
    return messages::failure{messages::errc::bad_request, ambiguity};
  with.err(fmt::format("Warning: {}. Reading {}.\n", ambiguity, messages::go_quote(other)));
  return normalized;
}

}  // namespace troupe::gateway::cli
