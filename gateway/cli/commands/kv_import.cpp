#include "gateway/cli/commands/kv_import.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "actors/runtime/outside.hpp"
#include "actors/system/text_file.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/http/exact_name.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/hcl/parse_options.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/kv/kv.pb.h"
#include "messages/limits/kv.hpp"
#include "messages/txn/txn.pb.h"

namespace troupe::gateway::cli {

namespace {

namespace json = boost::json;
using messages::errc;
using messages::failure;
using messages::KvEntry;
using messages::result;

// With the comments and commas that people add by hand.
result<json::value> parse_data(const std::string& text) {
  json::parse_options lenient;
  lenient.allow_comments = true;
  lenient.allow_trailing_commas = true;
  json::stream_parser parser({}, lenient);
  json::error_code malformed;
  const auto used = parser.write_some(text, malformed);
  if (!malformed && used == text.size())
    parser.finish(malformed);
  if (!malformed && used == text.size())
    return parser.release();
  const auto line =
      1 + std::count(text.begin(), text.begin() + static_cast<std::ptrdiff_t>(used), '\n');
  return failure{errc::bad_request,
                 fmt::format("{} (line {})", malformed ? malformed.message() : "extra data", line)};
}

result<KvEntry> parse_entry(const json::value& from, bool ignore_unknown) {
  KvEntry entry;
  if (const auto read = messages::from_json(json::serialize(from), entry,
                                            {.snake_case = true, .ignore_unknown = ignore_unknown});
      !read)
    return read.error();
  if (entry.key().empty())
    return failure{errc::bad_request, "missing key"};
  return entry;
}

// How long the key is to be there still; 0: for good. Unset: its time is over.
std::optional<std::chrono::nanoseconds> time_left(const KvEntry& entry) {
  if (entry.expires_at() == 0)
    return std::chrono::nanoseconds{0};
  const std::chrono::nanoseconds left(entry.expires_at() - actors::unix_now_ns());
  return left < messages::limits::kv_ttl_min ? std::nullopt : std::optional(left);
}

// A transaction takes also those keys that a path cannot hold.
result<void> import_entry(const api_client& client, const KvEntry& entry,
                          std::chrono::nanoseconds ttl) {
  if (fits_in_path(entry.key())) {
    api_client::parameters query = {{"flags", std::to_string(entry.flags())}};
    if (ttl.count() != 0)
      query.emplace_back("ttl", messages::to_go_duration(ttl));
    const auto answer = client.expect("PUT", key_path(entry.key()), query, entry.value());
    if (answer)
      return {};
    if (answer.error().code == errc::io)
      return answer.error();
  }
  messages::TxnKvOp set;
  set.set_verb("set");
  set.set_key(entry.key());
  set.set_value(entry.value());
  set.set_flags(entry.flags());
  set.set_ttl(ttl.count());
  const auto answer =
      client.expect("PUT", "/v1/txn", {}, "[{\"KV\":" + messages::to_json(set) + "}]");
  return answer ? result<void>() : answer.error();
}

int write_all(const api_client& client, const std::vector<KvEntry>& entries,
              const std::string& prefix, const terminal& with) {
  std::size_t written = 0;
  for (auto entry : entries) {
    entry.set_key(prefix + entry.key());
    const auto ttl = time_left(entry);
    if (!ttl) {
      ++written;
      with.out("Skipped expired key: " + entry.key() + "\n");
      continue;
    }
    const auto done = import_entry(client, entry, *ttl);
    if (done) {
      ++written;
      with.out("Imported: " + entry.key() + "\n");
      continue;
    }
    failed_request(with, "Error! Failed writing data for key " + entry.key(), done.error());
    // The others would fail alike.
    if (done.error().code == errc::io || done.error().reason == messages::error_reason::disk_full)
      break;
  }
  if (written == entries.size())
    return 0;
  with.err(fmt::format("Error! {} of {} keys were not imported\n", entries.size() - written,
                       entries.size()));
  return 1;
}

}  // namespace

result<std::vector<KvEntry>> parse_exported_entries(const std::string& text, const terminal& with) {
  auto data = parse_data(text);
  if (!data)
    return data.error();
  // After a forgotten "}, {", one entry would replace the other.
  if (const auto unique = messages::hcl::json_documents(text, 1); !unique)
    return unique.error();
  if (data->is_object())
    data = json::value(json::array{*data});
  if (!data->is_array())
    return failure{errc::bad_request, "not an array of entries"};
  std::vector<KvEntry> entries;
  for (const auto& each : data->as_array()) {
    auto entry = parse_entry(each, false);
    if (!entry) {
      const auto unknown = entry.error().detail;
      entry = parse_entry(each, true);
      if (entry)
        with.err(fmt::format("Warning: entry {}: {} is ignored\n", entries.size() + 1, unknown));
    }
    if (!entry)
      return failure{errc::bad_request,
                     fmt::format("entry {}: {}", entries.size() + 1, entry.error().detail)};
    entries.push_back(std::move(*entry));
  }
  return entries;
}

int kv_import(command_context& ctx) {
  std::string prefix;
  ctx.flags.add("prefix", &prefix,
                "Prefix for every imported key. A missing final slash is added.");
  if (const auto done = ctx.parse())
    return *done;
  const auto& words = ctx.flags.rest();
  const bool from_file = words.front().starts_with('@');
  const auto name = from_file ? words.front().substr(1) : std::string("data");
  auto data = data_argument(words.front(), ctx);
  const auto text = data ? actors::decode_text(name, std::move(*data)) : data;
  if (!text)
    return wrong_usage(ctx, text.error().detail);
  const auto entries = parse_exported_entries(*text, ctx);
  if (!entries)
    return wrong_usage(ctx, fmt::format("Cannot unmarshal {}: {}", name, entries.error().detail));
  if (!prefix.empty() && !prefix.ends_with('/'))
    prefix += '/';
  return write_all(ctx.client, *entries, prefix, ctx);
}

int copy_keys(const command_context& ctx, const std::string& source, const std::string& prefix) {
  const auto doing = "Error reading the keys of " + source;
  const auto found = ctx.client.expect<std::vector<KvEntry>>(
      "GET", key_path(prefix), {{"recurse", ""}, {"dc", source}}, {}, {200, 404});
  if (!found)
    return failed_request(ctx, doing, found.error());
  if (found->is_filtered)
    return ctx.fail(doing + ": ACLs hide some from this token");
  return write_all(ctx.client, found->value, {}, ctx);
}

}  // namespace troupe::gateway::cli
