#include "gateway/cli/commands/intention_audit_commands.hpp"

#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/intention_suggestions.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/go_compat/go_time.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr const char* observed_path = "/v1/connect/intentions/observed";
constexpr const char* nothing_observed =
    "No connections have been observed. To turn audit mode on, set audit_connections = true\n"
    "in the Config of the destinations' proxies, or for all of them in proxy-defaults.\n"
    "After -clear, proxies take up to 5 minutes to report again.\n";

// The flags of both commands.
struct audit_request {
  std::optional<std::string> destination;

  std::optional<int> parse(command_context& ctx) {
    ctx.flags.add("destination", &destination, "Include only connections to this service.");
    ctx.add_format_flag();
    return ctx.parse();
  }

  api_client::parameters query() const {
    return destination ? api_client::parameters{{"destination", *destination}}
                       : api_client::parameters{};
  }
};

using observed_list = std::vector<messages::ObservedPair>;

std::string observed_table(const observed_list& observed) {
  const auto time_text = [](std::int64_t unix_ns) {
    std::string text;
    messages::append_go_time(text, unix_ns - unix_ns % 1'000'000'000);
    return text;
  };
  std::vector<std::vector<std::string>> rows{
      {"Source", "Destination", "Result", "Source DC", "First Seen", "Last Seen"}};
  for (const auto& pair : observed)
    rows.push_back({pair.source(), pair.destination(), pair.allowed() ? "allowed" : "denied",
                    pair.source_datacenter(), time_text(pair.first_seen()),
                    time_text(pair.last_seen())});
  return table(rows);
}

int show_observed(command_context& ctx) {
  audit_request request;
  bool clears = false;
  ctx.flags.add("clear", &clears, "Delete the recorded connections instead of listing them.");
  if (const auto done = request.parse(ctx))
    return *done;
  if (clears) {
    const auto answer = ctx.client.expect("DELETE", observed_path, request.query());
    if (!answer)
      return failed_request(ctx, "Error clearing the observed connections", answer.error());
    ctx.out(
        "Observed connections cleared. Wait 5 minutes before relying on the list: proxies\n"
        "report a pair again only that often.\n");
    return 0;
  }
  const auto observed = ctx.client.expect<observed_list>("GET", observed_path, request.query());
  if (!observed)
    return failed_request(ctx, "Error listing the observed connections", observed.error());
  if (observed->value.empty())
    ctx.err(nothing_observed);
  if (ctx.is_json())
    show_json(std::string_view(observed->body), ctx);
  else if (!observed->value.empty())
    ctx.out(observed_table(observed->value));
  return 0;
}

messages::result<std::vector<std::string>> audited_datacenters(const api_client& client) {
  if (!client.datacenter().empty())
    return std::vector{client.datacenter()};
  const auto answer = client.expect<string_list>("GET", "/v1/catalog/datacenters");
  if (!answer)
    return answer.error();
  auto names = answer->value;
  if (names.empty())
    return messages::failure{messages::errc::failed, "the agent knows no datacenter"};
  return names;
}

void print_suggestions(const suggestions& found, bool as_json, const terminal& with) {
  boost::json::array rules;
  for (const auto& rule : found.to_create) {
    if (as_json)
      rules.push_back(boost::json::object{{"SourceName", rule.source_name()},
                                          {"DestinationName", rule.destination_name()},
                                          {"Action", rule.action()}});
    else
      with.out(create_command(with.program, rule) + "\n");
  }
  if (as_json)
    show_json(boost::json::value(std::move(rules)), with);
  for (const auto& note : found.notes)
    (as_json ? with.err : with.out)("# " + note + "\n");
}

int suggest(command_context& ctx) {
  audit_request request;
  if (const auto done = request.parse(ctx))
    return *done;
  const auto datacenters = audited_datacenters(ctx.client);
  if (!datacenters)
    return failed_request(ctx, "Error listing the datacenters", datacenters.error());
  observed_rows observed;
  std::vector<std::string> truncated;
  for (const auto& name : *datacenters) {
    auto query = request.query();
    query.emplace_back("complete", "");
    if (ctx.client.datacenter().empty())
      query.emplace_back("dc", name);
    const auto rows = ctx.client.expect<observed_list>("GET", observed_path, std::move(query));
    if (!rows)
      return failed_request(
          ctx, "Error reading the connections observed in datacenter " + messages::go_quote(name),
          rows.error());
    const observed_rows pairs(rows->value.begin(), rows->value.end());
    if (may_be_truncated(pairs))
      truncated.push_back(name);
    observed.MergeFrom(pairs);
  }
  const auto listed = ctx.client.expect("GET", "/v1/connect/intentions");
  const auto existing = listed ? decode_intentions(listed->body) : listed.error();
  if (!existing)
    return failed_request(ctx, "Error listing the intentions", existing.error());
  const auto found = suggest_intentions(observed, *existing);
  print_suggestions(found, ctx.is_json(), ctx);
  if (observed.empty())
    ctx.err(nothing_observed);
  else if (found.to_create.empty())
    ctx.err("There is no intention to add.\n");
  for (const auto& name : truncated)
    ctx.err(
        fmt::format("Error: the list may be incomplete: datacenter {} has reached a limit on "
                    "observed connections\n",
                    messages::go_quote(name)));
  return truncated.empty() ? 0 : 1;
}

}  // namespace

std::vector<command> intention_audit_commands() {
  return {
      {"intention observed", "List the connections that proxies have observed",
       syntax::strict("[options]"),
       "Lists which services have connected to which in this datacenter, as reported\n"
       "by proxies with audit_connections = true in their Config.",
       "$0 intention observed\n$0 intention observed -clear -destination=db", show_observed},
      {"intention suggest", "Suggest intentions for the observed traffic",
       syntax::strict("[options]"),
       "Prints the commands that would allow exactly the observed, allowed traffic\n"
       "under default deny. It reads all datacenters unless -datacenter names one,\n"
       "and fails if one is unreachable or ACLs hide a connection. Denied pairs\n"
       "appear as comments. \"$0 intention create -file\" takes the JSON format.",
       "$0 intention suggest > allow.sh\n$0 intention suggest -destination=db -format=json",
       suggest},
  };
}

}  // namespace troupe::gateway::cli
