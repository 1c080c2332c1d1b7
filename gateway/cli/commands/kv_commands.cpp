// kv get, put, delete, export.
#include <string>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/kv_import.hpp"
#include "gateway/cli/commands/kv_target.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/kv_change/diff_text.hpp"
#include "gateway/cli/kv_change/kv_scope.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"
#include "messages/kv/kv_change.hpp"
#include "messages/text/base64.hpp"

namespace troupe::gateway::cli {

namespace {

namespace json = boost::json;

// What Consul's tables of one entry leave between the name and the value.
constexpr std::size_t detail_gap = 6;

constexpr const char* missing_key = "Error: missing KEY argument";

// Empty: none was given.
std::string key_argument(const command_context& ctx) {
  return ctx.flags.rest().empty() ? "" : ctx.flags.rest().front();
}

// A 404 has no body.
int show_kv_json(const http_answer& response, const terminal& with) {
  show_json(response.status == 200 ? std::string_view(response.body) : "[]", with);
  return 0;
}

std::string decoded_or_empty(const std::string& encoded) {
  auto decoded = messages::decode_base64(encoded);
  return decoded ? std::move(*decoded) : std::string{};
}

std::string value_of(const json::object& entry, bool as_base64) {
  std::string encoded = text_at(entry, "Value");
  if (as_base64)
    return encoded;
  return decoded_or_empty(encoded);
}

// Keys are bytes. One that is no text has them beside what can be shown of it.
std::string key_of(const json::object& entry) {
  const std::string exact = decoded_or_empty(text_at(entry, "KeyBytes"));
  return exact.empty() ? text_at(entry, "Key") : exact;
}

struct get_options {
  bool base64 = false;
  bool detailed = false;
  bool as_json = false;
  bool keys = false;
  bool recurse = false;
  std::string separator = "/";
};

std::string details_of(const json::object& entry, const get_options& options) {
  const std::string session = text_at(entry, "Session");
  const std::string end = text_at(entry, "ExpiresAt");
  std::vector<std::vector<std::string>> rows = {{"CreateIndex", number_at(entry, "CreateIndex")},
                                                {"Flags", number_at(entry, "Flags")},
                                                {"Key", key_of(entry)},
                                                {"LockIndex", number_at(entry, "LockIndex")},
                                                {"ModifyIndex", number_at(entry, "ModifyIndex")},
                                                {"Session", session.empty() ? "-" : session}};
  if (!options.keys)
    rows.push_back({"Value", value_of(entry, options.base64)});
  if (!end.empty())
    rows.insert(rows.begin() + 1, {"ExpiresAt", end});
  return table(rows, detail_gap);
}

int get_keys(const api_client& client, const kv_target& target, const get_options& options,
             const terminal& with) {
  api_client::parameters query{{"keys", ""}};
  if (!options.recurse)
    query.emplace_back("separator", options.separator);
  const auto answer = client.expect<string_list>("GET", target.path, query, {}, {200, 404});
  if (!answer)
    return failed_request(with, "Error querying Consul agent", answer.error());
  if (options.as_json)
    return show_kv_json(*answer, with);
  for (const auto& each : answer->value)
    with.out(each + "\n");
  return 0;
}

int get_tree(const api_client& client, const kv_target& target, const get_options& options,
             const terminal& with) {
  const auto answer =
      client.expect<object_list>("GET", target.path, {{"recurse", ""}}, {}, {200, 404});
  if (!answer)
    return failed_request(with, "Error querying Consul agent", answer.error());
  if (options.as_json)
    return show_kv_json(*answer, with);
  bool first = true;
  for (const auto& entry : answer->value) {
    if (!options.detailed) {
      with.out(key_of(entry) + ":" + value_of(entry, options.base64) + "\n");
      continue;
    }
    with.out((first ? "" : "\n") + details_of(entry, options));
    first = false;
  }
  return 0;
}

int get_one(const api_client& client, const kv_target& target, const get_options& options,
            const terminal& with) {
  const auto answer = client.expect<object_list>("GET", target.path, {}, {}, {200, 404});
  if (!answer)
    return failed_request(with, "Error querying Consul agent", answer.error());
  const auto& found = answer->value;
  if (found.empty())
    return wrong_usage(with, "No key exists at: " + target.key);
  if (options.as_json)
    return show_kv_json(*answer, with);
  const auto& entry = found.front();
  with.out(options.detailed ? details_of(entry, options) : value_of(entry, options.base64) + "\n");
  return 0;
}

// History has only values and flags.
int get_past(const command_context& ctx, std::string name, std::uint64_t index,
             const get_options& options) {
  if (options.keys || options.detailed)
    return wrong_usage(ctx, "-at cannot be used with -keys or -detailed");
  if (name.starts_with('/'))
    name.erase(0, 1);
  const auto response = ctx.client.expect<object_list>(
      "GET", "/v1/kv-history/values",
      {{options.recurse ? "prefix" : "key", name}, {"at", std::to_string(index)}});
  if (!response)
    return failed_kv_request(ctx, "Error reading the history", response.error());
  if (response->value.empty() && !options.recurse)
    return wrong_usage(ctx, fmt::format("No key existed at index {}: {}", index, name));
  std::string text;
  for (const auto& entry : response->value) {
    const auto unknown = text_at(entry, "Unknown");
    if (unknown.empty()) {
      text += (options.recurse ? key_of(entry) + ":" : "") + value_of(entry, options.base64) + "\n";
      continue;
    }
    const auto why =
        fmt::format("the value of {} at index {} is unknown: {}", printable_key(key_of(entry)),
                    index, messages::kv_skip_text(unknown));
    if (!options.recurse)
      return wrong_usage(ctx, why);
    ctx.err("Warning: " + why + "\n");
  }
  if (options.as_json)
    return show_kv_json(*response, ctx);
  ctx.out(text);
  return 0;
}

int kv_get(command_context& ctx) {
  get_options options;
  std::optional<std::uint64_t> at;
  kv_argument how;
  ctx.flags.add("base64", &options.base64, "Print values in Base64.")
      .add("at", &at, "Read the state at this index, from the history of a tracked prefix.")
      .add("detailed", &options.detailed,
           "Also show each entry's indexes, flags, session and expiration time.")
      .add("keys", &options.keys,
           "List only key names: one level below the prefix, or all levels with -recurse.")
      .add("recurse", &options.recurse, "Show every entry whose key starts with the prefix.")
      .add("separator", &options.separator,
           "With -keys: list key names only up to this separator.");
  how.add_flag(ctx.flags);
  ctx.add_format_flag("Output format: pretty, or json for the API's list, with values in Base64.");
  if (const auto done = ctx.parse())
    return *done;
  options.as_json = ctx.is_json();
  how.is_prefix = options.recurse || options.keys;
  const auto key = key_argument(ctx);
  if (key.empty() && !how.is_prefix)
    return ctx.usage_error(missing_key);
  if (at)
    return get_past(ctx, key, *at, options);
  const auto target = find_kv_target(ctx.client, key, how, ctx);
  if (!target)
    return failed_request(ctx, "Error querying Consul agent", target.error());
  if (options.keys && !(options.recurse && options.detailed))
    return get_keys(ctx.client, *target, options, ctx);
  return options.recurse ? get_tree(ctx.client, *target, options, ctx)
                         : get_one(ctx.client, *target, options, ctx);
}

int kv_list(command_context& ctx) {
  get_options options;
  kv_argument how{.is_prefix = true};
  ctx.flags.add("recurse", &options.recurse, "List the keys of all levels.");
  how.add_flag(ctx.flags);
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  options.as_json = ctx.is_json();
  const auto target = find_kv_target(ctx.client, key_argument(ctx), how, ctx);
  if (!target)
    return failed_request(ctx, "Error querying Consul agent", target.error());
  return get_keys(ctx.client, *target, options, ctx);
}

struct put_options {
  bool acquire = false;
  bool base64 = false;
  bool cas = false;
  bool release = false;
  std::uint64_t flags = 0;
  std::uint64_t modify_index = 0;
  std::string session;
  std::string ttl;
};

std::string refused_put(const put_options& options, const std::string& key) {
  if (options.cas && options.modify_index == 0)
    return fmt::format("Did not write to {}: CAS performed with index=0 and key already exists.",
                       key);
  if (options.cas)
    return fmt::format("Did not write to {}: CAS failed", key);
  return options.acquire ? "Did not acquire lock" : "Did not release lock";
}

std::string accepted_put(const put_options& options, const std::string& key) {
  if (options.acquire)
    return "Lock acquired on: " + key;
  return (options.release ? "Lock released on: " : "Data written to: ") + key;
}

int kv_put(command_context& ctx) {
  put_options options;
  kv_argument how{.action = kv_action::write};
  ctx.flags.add("acquire", &options.acquire, "Acquire the lock on the key. Requires -session.")
      .add("base64", &options.base64, "Decode DATA from Base64.")
      .add("cas", &options.cas,
           "Check-and-set: write only if the key's ModifyIndex equals -modify-index.")
      .add("flags", &options.flags,
           "Unsigned integer to store with the value, for the application's own use.")
      .add("modify-index", &options.modify_index,
           "Expected ModifyIndex for -cas; 0 means that the key must not exist.")
      .add("release", &options.release, "Release the lock on the key. Requires -session.")
      .add("session", &options.session, "Session ID for -acquire and -release.")
      .add("ttl", &options.ttl,
           "Delete the key after this time, such as 30s. Default: no expiration.");
  how.add_flag(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  const auto key = key_argument(ctx);
  if ((options.acquire || options.release) && options.session.empty())
    return wrong_usage(ctx, fmt::format("Missing -session (required with -{})",
                                        options.acquire ? "acquire" : "release"));
  if (options.modify_index != 0 && !options.cas)
    return wrong_usage(ctx, "Cannot specify -modify-index without -cas");
  if (!options.session.empty() && !options.acquire && !options.release)
    ctx.err("Warning: -session has no effect without -acquire or -release\n");
  auto data = data_argument(ctx.flags.rest().size() > 1 ? ctx.flags.rest()[1] : "", ctx);
  if (!data)
    return wrong_usage(ctx, data.error().detail);
  if (options.base64) {
    auto decoded = messages::decode_base64(*data);
    if (!decoded)
      return wrong_usage(ctx, "Cannot base64 decode data");
    data = std::move(*decoded);
  }
  api_client::parameters query;
  if (options.flags != 0)
    query.emplace_back("flags", std::to_string(options.flags));
  if (options.cas)
    query.emplace_back("cas", std::to_string(options.modify_index));
  if (options.acquire)
    query.emplace_back("acquire", options.session);
  if (options.release)
    query.emplace_back("release", options.session);
  if (!options.ttl.empty())
    query.emplace_back("ttl", options.ttl);
  const auto target = find_kv_target(ctx.client, key, how, ctx);
  if (!target)
    return failed_request(ctx, "Error! Failed writing data", target.error());
  const auto answer = ctx.client.expect<bool>("PUT", target->path, query, *data);
  if (!answer)
    return failed_request(ctx, "Error! Failed writing data", answer.error());
  if (!answer->value)
    return wrong_usage(ctx, refused_put(options, target->key));
  ctx.out("Success! " + accepted_put(options, target->key) + "\n");
  return 0;
}

int kv_delete(command_context& ctx) {
  bool cas = false;
  bool recurse = false;
  std::uint64_t modify_index = 0;
  kv_argument how{.action = kv_action::remove};
  ctx.flags
      .add("cas", &cas, "Check-and-set: delete only if the key's ModifyIndex equals -modify-index.")
      .add("modify-index", &modify_index, "Expected ModifyIndex for -cas.")
      .add("recurse", &recurse, "Delete every key that starts with the prefix.");
  how.add_flag(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  const auto key = key_argument(ctx);
  if (key.empty() && !recurse)
    return ctx.usage_error(missing_key);
  if (cas && recurse)
    return wrong_usage(ctx, "Cannot specify both -cas and -recurse!");
  if (!cas && modify_index != 0)
    return wrong_usage(ctx, "Cannot specify -modify-index without -cas!");
  if (cas && modify_index == 0)
    return wrong_usage(ctx, "Must specify a -modify-index greater than 0 with -cas!");
  api_client::parameters query;
  if (cas)
    query.emplace_back("cas", std::to_string(modify_index));
  if (recurse)
    query.emplace_back("recurse", "");
  how.is_prefix = recurse;
  const auto target = find_kv_target(ctx.client, key, how, ctx);
  if (!target)
    return failed_request(ctx, "Error! Did not delete key " + key, target.error());
  const auto answer = ctx.client.expect<bool>("DELETE", target->path, query);
  if (!answer)
    return failed_request(ctx, fmt::format("Error! Did not delete key {}", target->key),
                          answer.error());
  if (!answer->value)
    return wrong_usage(ctx, fmt::format("Did not delete key {}: CAS failed", target->key));
  ctx.out((recurse ? "Success! Deleted keys with prefix: " : "Success! Deleted key: ") +
          target->key + "\n");
  return 0;
}

std::string exported(const json::object& entry) {
  const auto if_there = [&](const char* field, const char* name) {
    const std::string text = text_at(entry, field);
    return text.empty() ? text : fmt::format("\n\t\t\"{}\": \"{}\",", name, text);
  };
  return fmt::format("\t{{\n\t\t\"key\": {},{}{}\n\t\t\"flags\": {},\n\t\t\"value\": {}\n\t}}",
                     json::serialize(json::string(text_at(entry, "Key"))),
                     if_there("KeyBytes", "key_bytes"), if_there("ExpiresAt", "expires_at"),
                     number_at(entry, "Flags"),
                     json::serialize(json::string(text_at(entry, "Value"))));
}

int kv_export(command_context& ctx) {
  kv_argument how{.is_prefix = true};
  how.add_flag(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  const auto target = find_kv_target(ctx.client, key_argument(ctx), how, ctx);
  if (!target)
    return failed_request(ctx, "Error querying Consul agent", target.error());
  const auto answer =
      ctx.client.expect<object_list>("GET", target->path, {{"recurse", ""}}, {}, {200, 404});
  if (!answer)
    return failed_request(ctx, "Error querying Consul agent", answer.error());
  std::string rows;
  for (const auto& each : answer->value)
    rows += (rows.empty() ? "" : ",\n") + exported(each);
  ctx.out(rows.empty() ? "[]\n" : "[\n" + rows + "\n]\n");
  return 0;
}

}  // namespace

std::vector<command> kv_commands() {
  return {
      {"kv get", "Read or list keys in the KV store", syntax::strict("[options] [KEY_OR_PREFIX]"),
       "Prints the value of a key, or with -recurse or -keys the entries under a prefix. Exits "
       "with 1 if a single key does not exist.",
       "$0 kv get app/limit\n$0 kv get -recurse app/", kv_get},
      {"kv list", "List key names in the KV store", syntax::strict("[options] [PREFIX]"),
       "Lists the keys one level below a prefix, like `$0 kv get -keys`.", "$0 kv list app/",
       kv_list},
      {"kv put", "Write a key to the KV store", syntax::strict("[options] KEY [DATA]"),
       "Writes DATA to a key. DATA is the text itself, @FILE, or - for standard input.",
       "$0 kv put app/limit 10\n$0 kv put app/settings @settings.json", kv_put},
      {"kv delete", "Delete keys from the KV store", syntax::strict("[options] [KEY_OR_PREFIX]"),
       "Deletes a key, or with -recurse all keys under a prefix.",
       "$0 kv delete app/limit\n$0 kv delete -recurse app/", kv_delete},
      {"kv export", "Export keys from the KV store as JSON", syntax::strict("[options] [PREFIX]"),
       "Prints all entries under a prefix as JSON, for `$0 kv import`.",
       "$0 kv export app/ > app.json", kv_export},
      {"kv import", "Import keys into the KV store from JSON", syntax::strict("[options] DATA"),
       "Imports the output of `$0 kv export`. DATA is the JSON text, @FILE, or - for standard "
       "input. Keys that have expired are skipped.",
       "$0 kv import @app.json", kv_import},
  };
}

}  // namespace troupe::gateway::cli
