// kv quota.
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "gateway/cli/kv_change/kv_scope.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/kv/kv_quota.pb.h"
#include "messages/text/byte_size.hpp"

namespace troupe::gateway::cli {

namespace {

using messages::byte_size_text;
using messages::KvQuota;

constexpr const char* quota_path = "/v1/kv-quota";

int failed_quota_request(const command_context& ctx, std::string_view doing,
                         const messages::failure& why) {
  failed_request(ctx, doing, why);
  if (why.http_status == 404)
    ctx.err("This command needs an agent of troupe 0.14.0 or later.\n");
  return 1;
}

std::string quota_name(const std::string& prefix) {
  return scope_text(folder_scope(prefix));
}

std::vector<std::string> quota_row(const KvQuota& quota) {
  const auto percent = [](std::uint64_t used, std::uint64_t limit) {
    return limit == 0 ? 0 : 100 * used / limit;
  };
  return {quota_name(quota.prefix()),
          byte_size_text(quota.bytes()),
          quota.max_bytes() == 0 ? "-" : byte_size_text(quota.max_bytes()),
          std::to_string(quota.keys()),
          quota.max_keys() == 0 ? "-" : std::to_string(quota.max_keys()),
          fmt::format("{}%", std::max(percent(quota.bytes(), quota.max_bytes()),
                                      percent(quota.keys(), quota.max_keys())))};
}

// With a prefix, only the quotas that apply to it.
int list_quotas(const command_context& ctx, const std::optional<std::string>& prefix) {
  const auto response = ctx.client.expect<std::vector<KvQuota>>("GET", quota_path);
  if (!response)
    return failed_quota_request(ctx, "Error listing the quotas", response.error());
  std::vector<std::vector<std::string>> rows{
      {"Prefix", "Bytes", "Max Bytes", "Keys", "Max Keys", "Used"}};
  std::vector<std::string> objects;
  for (const auto& each : response->value) {
    if (prefix && !prefix->starts_with(each.prefix()))
      continue;
    rows.push_back(quota_row(each));
    objects.push_back(messages::to_json(each));
  }
  if (ctx.is_json())
    show_json(std::string_view(fmt::format("[{}]", fmt::join(objects, ","))), ctx);
  else if (!objects.empty())
    ctx.out(table(rows));
  else
    ctx.out(prefix ? "No visible quota applies to " + quota_name(*prefix) + "\n"
                   : "No visible quotas.\n");
  return 0;
}

int delete_quota(const command_context& ctx, const std::string& prefix) {
  const auto response = ctx.client.expect<bool>("DELETE", quota_path, {{"prefix", prefix}});
  if (!response)
    return failed_quota_request(ctx, "Error deleting the quota of " + quota_name(prefix),
                                response.error());
  if (!response->value)
    return ctx.fail(
        fmt::format("{} has no quota. `{} kv quota` lists them.", quota_name(prefix), ctx.program));
  ctx.out(fmt::format("Success! Deleted the quota of {}\n", quota_name(prefix)));
  return 0;
}

int set_quota(const command_context& ctx, const std::string& prefix,
              api_client::parameters limits) {
  limits.emplace_back("prefix", prefix);
  if (const auto response = ctx.client.expect("PUT", quota_path, std::move(limits)); !response)
    return failed_quota_request(ctx, "Error setting the quota of " + quota_name(prefix),
                                response.error());
  if (!ctx.is_json())
    ctx.out(fmt::format("Success! Set the quota of {}\n", quota_name(prefix)));
  // The usage shows a misspelled prefix, or one that is over its quota already.
  return list_quotas(ctx, prefix);
}

int kv_quota(command_context& ctx) {
  std::optional<std::string> bytes;
  std::optional<std::uint64_t> keys;
  bool deletes = false;
  ctx.flags
      .add("bytes", &bytes,
           "The most bytes of keys and values, such as 10MiB or 1GB. 0 is no limit.")
      .add("keys", &keys, "The most keys. 0 is no limit.")
      .add("delete", &deletes, "Delete the quota. The keys stay.");
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto& rest = ctx.flags.rest();
  const bool sets = bytes || keys;
  if (rest.empty() && !sets && !deletes)
    return list_quotas(ctx, std::nullopt);
  if (rest.empty() || rest.front().empty())
    return wrong_usage(ctx, "give one folder, or / for all keys");
  const auto prefix = folder_scope(rest.front()).name();
  if (deletes)
    return sets ? wrong_usage(ctx, "-delete excludes -bytes and -keys") : delete_quota(ctx, prefix);
  if (sets && rest.front().ends_with('*'))
    return wrong_usage(ctx, "a quota covers one folder and all below it, so omit the *");
  if (bytes && !messages::parse_byte_size(*bytes))
    return wrong_usage(ctx, "-bytes must be a size, such as 1048576, 10MiB or 1GB");
  api_client::parameters limits;
  if (bytes)
    limits.emplace_back("max-bytes", *bytes);
  if (keys)
    limits.emplace_back("max-keys", std::to_string(*keys));
  return sets ? set_quota(ctx, prefix, std::move(limits)) : list_quotas(ctx, prefix);
}

}  // namespace

std::vector<command> kv_quota_commands() {
  return {
      {"kv quota", "Limit the size of a prefix, or list the quotas and their usage",
       syntax::strict("[options] [PREFIX]"),
       "Writes that would take the prefix beyond its quota are refused. Deletes, and writes that "
       "do not grow it, never are. A limit that you omit stays as it is, and quotas may nest. "
       "Changing one needs operator:write.",
       "$0 kv quota app/ -bytes=100MiB -keys=50000\n$0 kv quota\n$0 kv quota -delete app/",
       kv_quota}};
}

}  // namespace troupe::gateway::cli
