// members, info, leave, reload, monitor, version.
#include <charconv>
#include <csignal>
#include <cstdlib>
#include <map>

#include <fmt/format.h>
#include <re2/re2.h>

#include "actors/system/reload_signal.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"
#include "messages/network/host_port.hpp"
#include "messages/version.hpp"

namespace troupe::gateway::cli {

namespace {

// `members` has a code of its own for "nothing matched".
constexpr int no_member_matched = 2;

std::string status_word(const std::string& number) {
  static const std::map<std::string, std::string> words{
      {"0", "none"}, {"1", "alive"}, {"2", "leaving"}, {"3", "left"}, {"4", "failed"}};
  const auto found = words.find(number);
  return found == words.end() ? number : found->second;
}

std::string address_of(const boost::json::object& member) {
  return messages::host_port(text_at(member, "Addr"), number_at(member, "Port"));
}

std::vector<std::string> short_row(const boost::json::object& member) {
  const auto tags = object_at(member, "Tags");
  const bool server = text_at(tags, "role") == "consul";
  const std::string build = text_at(tags, "build");
  return {text_at(member, "Name"),
          address_of(member),
          status_word(number_at(member, "Status")),
          server ? "server" : "client",
          build.substr(0, build.find(':')),
          text_at(tags, "vsn"),
          text_at(tags, "dc"),
          "default",
          server ? "<all>" : "<default>"};
}

std::vector<std::string> detailed_row(const boost::json::object& member) {
  return {text_at(member, "Name"), address_of(member), status_word(number_at(member, "Status")),
          pairs_of(object_at(member, "Tags"))};
}

using members_by_name = std::map<std::string, boost::json::object>;

std::string table_of(const members_by_name& members, bool detailed) {
  std::vector<std::vector<std::string>> rows{
      detailed ? std::vector<std::string>{"Node", "Address", "Status", "Tags"}
               : std::vector<std::string>{"Node", "Address", "Status", "Type", "Build", "Protocol",
                                          "DC", "Partition", "Segment"}};
  for (const auto& [name, member] : members)
    rows.push_back(detailed ? detailed_row(member) : short_row(member));
  return table(rows);
}

boost::json::array list_of(const members_by_name& members) {
  boost::json::array all;
  for (const auto& [name, member] : members)
    all.push_back(member);
  return all;
}

int members(command_context& ctx) {
  bool detailed = false;
  bool wan = false;
  std::string filter;
  std::string segment;
  std::string status = ".*";
  ctx.add_format_flag();
  ctx.flags.add("detailed", &detailed, "Show each member's tags.")
      .add("filter", &filter, "Filter expression to apply to the members.")
      .add("segment", &segment, "Not supported: network segments are a Consul Enterprise feature.")
      .add("status", &status,
           "Regular expression that the status (alive, leaving, left or failed) must match.")
      .add("wan", &wan, "List the WAN gossip pool: the servers of all federated datacenters.");
  if (const auto done = ctx.parse())
    return *done;
  const re2::RE2 status_pattern(status, re2::RE2::Quiet);
  if (!status_pattern.ok())
    return failed_request(ctx, "Failed to compile status regexp",
                          {messages::errc::bad_request, status_pattern.error()});
  api_client::parameters query{{"segment", segment.empty() ? "_all" : segment}};
  if (wan)
    query.emplace_back("wan", "1");
  if (!filter.empty())
    query.emplace_back("filter", filter);
  const auto answer = ctx.client.expect<object_list>("GET", "/v1/agent/members", query);
  if (!answer)
    return failed_request(ctx, "Error retrieving members", answer.error());
  members_by_name found;
  for (const auto& member : answer->value) {
    if (re2::RE2::PartialMatch(status_word(number_at(member, "Status")), status_pattern))
      found[text_at(member, "Name")] = member;
  }
  if (ctx.is_json())
    show_json(list_of(found), ctx);
  else if (!found.empty())
    ctx.out(table_of(found, detailed));
  return found.empty() ? no_member_matched : 0;
}

int info(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto answer = ctx.client.expect<json_object>("GET", "/v1/agent/self");
  if (!answer)
    return failed_request(ctx, "Error querying agent", answer.error());
  const auto stats = object_at(answer->value, "Stats");
  if (ctx.is_json()) {
    show_json(stats, ctx);
    return 0;
  }
  std::map<std::string, std::map<std::string, std::string>> sorted;
  for (const auto& section : stats) {
    const std::string name(section.key());
    const auto values = object_at(stats, name);
    for (const auto& pair : values)
      sorted[name][std::string(pair.key())] =
          text_at(values, {pair.key().data(), pair.key().size()});
  }
  for (const auto& [name, values] : sorted) {
    ctx.out(name + ":\n");
    for (const auto& [key, value] : values)
      ctx.out(fmt::format("\t{} = {}\n", key, value));
  }
  return 0;
}

int leave(command_context& ctx) {
  if (const auto done = ctx.parse())
    return *done;
  const auto answer = ctx.client.expect("PUT", "/v1/agent/leave");
  if (!answer)
    return failed_request(ctx, "Error leaving", answer.error());
  ctx.out("Graceful leave complete\n");
  return 0;
}

int reload_process(command_context& ctx, const std::string& pid) {
  pid_t number = 0;
  const auto* end = pid.data() + pid.size();
  if (std::from_chars(pid.data(), end, number).ptr != end || number <= 0)
    return ctx.usage_error("-pid must be a process ID");
  if (const auto reloaded = actors::reload_by_signal(number); !reloaded)
    return ctx.fail("Error reloading: " + reloaded.error().detail);
  ctx.out("Configuration reloaded\n");
  return 0;
}

int reload(command_context& ctx) {
  std::optional<std::string> pid;
  ctx.flags.add("pid", &pid,
                "Send SIGHUP to the agent with this process ID and wait for the result, instead of "
                "using the HTTP API. Needs no token.");
  if (const auto done = ctx.parse())
    return *done;
  if (pid)
    return reload_process(ctx, *pid);
  const auto answer = ctx.client.expect("PUT", "/v1/agent/reload");
  if (!answer)
    return failed_request(ctx, "Error reloading", answer.error());
  ctx.out("Configuration reload triggered\n");
  if (!answer->restart_required.empty())
    ctx.err("These settings require a restart to take effect: " + answer->restart_required + "\n");
  if (!answer->new_warnings.empty())
    ctx.err("New configuration warnings: " + answer->new_warnings + ". See the agent's log.\n");
  return 0;
}

// Lines until the user ends it, which is no failure; or until the agent does.
int monitor(command_context& ctx) {
  std::string level = "INFO";
  bool json = false;
  ctx.flags.add("log-json", &json, "Print one JSON object per line.")
      .add("log-level", &level, "Minimum log level: trace, debug, info, warn or error.");
  if (const auto done = ctx.parse())
    return *done;
  api_client::parameters query{{"loglevel", level}};
  if (json)
    query.emplace_back("logjson", "true");
  std::signal(SIGINT, [](int) { std::_Exit(0); });
  const auto ended = ctx.client.follow("/v1/agent/monitor", query, ctx.out);
  std::signal(SIGINT, SIG_DFL);
  if (!ended)
    return failed_request(ctx, "Error starting monitor", ended.error());
  ctx.err("\nThe agent closed the log stream: it has stopped or crashed.\n");
  return 1;
}

int version(command_context& ctx) {
  std::string format = "pretty";
  ctx.flags.add("format", &format, "Output format: pretty or json.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  if (format == "json") {
    ctx.out(
        fmt::format("{{\n    \"Version\": \"{}\",\n    \"Revision\": \"troupe-{}\",\n"
                    "    \"Prerelease\": \"\",\n    \"RPC\": {{\n        \"Default\": 2,\n"
                    "        \"Min\": 2,\n        \"Max\": 3\n    }}\n}}\n",
                    messages::consul_version, messages::troupe_version));
    return 0;
  }
  if (format != "pretty")
    return ctx.fail(fmt::format("Invalid format value: {}", format));
  if (ctx.program.starts_with("troupe"))
    ctx.out(fmt::format("troupe {}\n", messages::troupe_version));
  ctx.out(
      fmt::format("Consul v{}\nRevision troupe-{}\n"
                  "Protocol 2 spoken by default, understands 2 to 3\n",
                  messages::consul_version, messages::troupe_version));
  return 0;
}

}  // namespace

std::vector<command> agent_commands() {
  return {
      {"members", "List the members of the cluster", syntax::lenient("[options]"),
       "Lists the members of the agent's gossip pool. Exits with 2 if no member matches.",
       "$0 members\n$0 members -status='failed|left'", members},
      {"info", "Show the agent's runtime statistics", syntax::lenient("[options]"),
       "Shows the agent's Raft, gossip and runtime statistics for troubleshooting.", "$0 info",
       info},
      {"leave", "Leave the cluster gracefully and shut down", syntax::strict("[options]"),
       "Makes the agent leave the cluster gracefully and shut down. Other members see it as left "
       "instead of failed.",
       "$0 leave", leave},
      {"reload", "Reload the agent's configuration", syntax::lenient("[options]"),
       "Makes the agent reload its configuration files, like SIGHUP. Reloadable settings, such as "
       "services, checks and the log level, take effect immediately. Changed settings that require "
       "a restart are listed on standard error.",
       "$0 reload", reload},
      {"monitor", "Stream the agent's log", syntax::lenient("[options]"),
       "Streams the agent's log until interrupted. The level is independent of the agent's own log "
       "level.",
       "$0 monitor -log-level=debug", monitor},
      {"version", "Print the version", syntax::lenient("[options]"),
       "Prints the troupe release, and the Consul version that it is compatible with. Called as "
       "`consul`, it shows the release only as the revision.",
       "$0 version -format=json", version},
  };
}

}  // namespace troupe::gateway::cli
