// acl why, acl refused: what may be done, and what it takes.
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/acl_parts.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

// key:write app/db
int why(command_context& ctx) {
  acl_request request(ctx);
  if (const auto done = request.parse())
    return *done;
  const auto& words = ctx.flags.rest();
  const auto split = words[0].find(':');
  if (split == std::string::npos)
    return ctx.usage_error(
        "Error: specify a permission and an optional name, such as key:write app/db");
  api_client::parameters query{{"resource", words[0].substr(0, split)},
                               {"access", words[0].substr(split + 1)}};
  if (words.size() == 2)
    query.emplace_back("name", words[1]);
  const auto answer = ctx.client.expect<json_object>("GET", "/v1/acl/why", std::move(query));
  if (!answer)
    return failed_request(ctx, "Error checking the token's permissions", answer.error());
  if (request.format == "json") {
    ctx.out(answer->body + "\n");
    return 0;
  }
  const auto& said = answer->value;
  const bool may = bool_at(said, "Allowed");
  const auto rule = text_at(said, "Rule");
  std::string out = may ? "Allowed\n" : "Denied\n";
  out += rule.empty()
             ? "  No rule matches: the default policy applies.\n"
             : fmt::format("  Decided by: {}\n  In policy:  {}\n", rule, text_at(said, "Policy"));
  if (const auto missing = text_at(said, "ToAdd"); !missing.empty())
    out += fmt::format("  To allow it: {}\n", missing);
  ctx.out(out);
  return may ? 0 : 1;
}

std::string show_refusal(const json::object& row) {
  const auto token = text_at(row, "AccessorID");
  const auto agent = text_at(row, "Agent");
  return fmt::format(
      "{:<36}  {:<20}  {:<6}  {}{}\n", token.empty() ? "(no known token)" : token,
      text_at(row, "Resource") + ":" + text_at(row, "Access"), number_at(row, "Count"),
      text_at(row, "Name"),
      agent.empty() ? "" : "  (tokenless agent " + agent + "), last " + text_at(row, "Last"));
}

int refused(command_context& ctx) {
  acl_request request(ctx);
  if (const auto done = request.parse())
    return *done;
  object_list all;
  for (const auto* path : {"/v1/acl/refusals", "/v1/agent/acl-refusals"}) {
    const auto answer = ctx.client.expect<object_list>("GET", path);
    if (!answer)
      return failed_request(ctx, "Failed to retrieve the list", answer.error());
    all.insert(all.end(), answer->value.begin(), answer->value.end());
  }
  if (request.format == "json") {
    ctx.out(json::serialize(json::array(all.begin(), all.end())) + "\n");
    return 0;
  }
  std::string out =
      fmt::format("{:<36}  {:<20}  {:<6}  {}\n", "Token", "Permission", "Times", "On");
  for (const auto& each : all)
    out += show_refusal(each);
  ctx.out(out);
  return 0;
}

}  // namespace

std::vector<command> acl_why_commands() {
  return {
      {"acl why", "Explain why a token is allowed or denied access",
       syntax::strict("[options] RESOURCE:ACCESS [NAME]"),
       "Shows the rule and policy that decide a permission for the caller's token, and the rule to "
       "add if access is denied. Exits with 1 if access is denied.",
       "$0 acl why -token=SECRET key:write app/db", why},
      {"acl refused", "List requests that ACL enforcement would deny", syntax::lenient("[options]"),
       "Lists requests that were accepted only because acl.enforce is false or tokenless agents "
       "are allowed. Each server counts since it started.",
       "$0 acl refused", refused},
  };
}

}  // namespace troupe::gateway::cli
