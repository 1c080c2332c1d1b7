// operator raft and operator autopilot: looking at a datacenter's servers and changing them.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

constexpr auto configuration_path = "/v1/operator/autopilot/configuration";

std::uint64_t count_at(const json::object& object, std::string_view name) {
  const auto* found = object.if_contains({name.data(), name.size()});
  boost::system::error_code not_one;
  const auto count = found == nullptr ? 0 : found->to_number<std::uint64_t>(not_one);
  return not_one.failed() ? 0 : count;
}

// -- operator raft -------------------------------------------------------------------

// How far behind the leader's last entry, as it was when both were last asked.
std::string distance(const json::object& server, std::uint64_t leaders) {
  const auto own = count_at(server, "LastIndex");
  // An index of 0 is unknown: the server did not respond, or there is no leader.
  if (bool_at(server, "Leader") || own == 0 || leaders == 0)
    return "-";
  const auto behind = leaders > own ? leaders - own : 0;
  return fmt::format("{} {}", behind, behind == 1 ? "commit" : "commits");
}

std::string table_of_peers(const object_list& servers) {
  std::uint64_t leaders = 0;
  for (const auto& each : servers) {
    if (bool_at(each, "Leader"))
      leaders = count_at(each, "LastIndex");
  }
  std::vector<std::vector<std::string>> rows{{"Node", "ID", "Address", "State", "Voter",
                                              "RaftProtocol", "Commit Index", "Trails Leader By"}};
  for (const auto& server : servers) {
    const auto protocol = text_at(server, "ProtocolVersion");
    rows.push_back({text_at(server, "Node"), text_at(server, "ID"), text_at(server, "Address"),
                    bool_at(server, "Leader") ? "leader" : "follower",
                    bool_at(server, "Voter") ? "true" : "false",
                    protocol.empty() ? "<=1" : protocol, number_at(server, "LastIndex"),
                    distance(server, leaders)});
  }
  return table(rows);
}

int list_peers(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto answer = ctx.client.expect<json_object>("GET", "/v1/operator/raft/configuration");
  if (!answer)
    return failed_request(ctx, "Error getting peers: Failed to retrieve raft configuration",
                          answer.error());
  if (ctx.is_json())
    show_json(answer->body, ctx);
  else
    ctx.out(table_of_peers(objects_in(answer->value, "Servers")));
  return 0;
}

std::string misuse_of_remove(const std::string& address, const std::string& id) {
  if (address.empty() && id.empty())
    return "an address or id is required for the peer to remove";
  return address.empty() || id.empty() ? "" : "cannot give both an address and id";
}

int remove_peer(command_context& ctx) {
  std::string address;
  std::string id;
  bool force = false;
  ctx.flags
      .add("address", &address, "Raft address of the server as IP:port, as shown by list-peers.")
      .add("id", &id, "ID of the server, as shown by list-peers.")
      .add("force", &force, "Remove the server even if the cluster then loses its quorum.");
  if (const auto done = ctx.parse())
    return *done;
  if (const auto why = misuse_of_remove(address, id); !why.empty())
    return ctx.fail(fmt::format("Error removing peer: {}", why));
  const bool by_address = !address.empty();
  api_client::parameters query{{by_address ? "address" : "id", by_address ? address : id}};
  if (force)
    query.emplace_back("force", "true");
  const auto answer = ctx.client.expect("DELETE", "/v1/operator/raft/peer", query);
  if (!answer)
    return failed_request(ctx, "Error removing peer", answer.error());
  ctx.out(by_address ? fmt::format("Removed peer with address {}\n", messages::go_quote(address))
                     : fmt::format("Removed peer with id {}\n", messages::go_quote(id)));
  return 0;
}

int transfer_leader(command_context& ctx) {
  std::string id;
  ctx.flags.add("id", &id,
                "ID of the server to become the leader. Default: the most up-to-date voter.");
  if (const auto done = ctx.parse())
    return *done;
  api_client::parameters query;
  if (!id.empty())
    query.emplace_back("id", id);
  const auto answer =
      ctx.client.expect<json_object>("POST", "/v1/operator/raft/transfer-leader", query);
  if (!answer) {
    // The missing colon and letter are what scripts know.
    ctx.err(fmt::format("Error transfering leadership: Failed to transfer leadership {}\n",
                        answer.error().detail));
    return 1;
  }
  if (!bool_at(answer->value, "Success"))
    return ctx.fail("Error transfering leadership: Failed to transfer leadership");
  ctx.out("Success\n");
  return 0;
}

// -- operator autopilot, configuration -------------------------------------------------

int get_config(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto answer = ctx.client.expect<json_object>("GET", configuration_path);
  if (!answer)
    return failed_request(ctx, "Error querying Autopilot configuration", answer.error());
  if (ctx.is_json()) {
    show_json(answer->body, ctx);
    return 0;
  }
  const auto& rules = answer->value;
  const auto quoted = [&](std::string_view name) {
    return messages::go_quote(text_at(rules, name));
  };
  ctx.out(fmt::format("CleanupDeadServers = {}\n", bool_at(rules, "CleanupDeadServers")) +
          fmt::format("LastContactThreshold = {}\n", text_at(rules, "LastContactThreshold")) +
          fmt::format("MaxTrailingLogs = {}\n", number_at(rules, "MaxTrailingLogs")) +
          fmt::format("MinQuorum = {}\n", number_at(rules, "MinQuorum")) +
          fmt::format("ServerStabilizationTime = {}\n", text_at(rules, "ServerStabilizationTime")) +
          fmt::format("RedundancyZoneTag = {}\n", quoted("RedundancyZoneTag")) +
          fmt::format("DisableUpgradeMigration = {}\n", bool_at(rules, "DisableUpgradeMigration")) +
          fmt::format("UpgradeVersionTag = {}\n", quoted("UpgradeVersionTag")));
  return 0;
}

// What was not given stays as it is.
struct rule_changes {
  std::optional<bool> cleanup_dead_servers;
  std::optional<bool> disable_upgrade_migration;
  std::optional<std::chrono::nanoseconds> last_contact_threshold;
  std::optional<std::chrono::nanoseconds> server_stabilization_time;
  std::optional<std::uint64_t> max_trailing_logs;
  std::optional<std::uint64_t> min_quorum;
  std::optional<std::string> redundancy_zone_tag;
  std::optional<std::string> upgrade_version_tag;

  void add_flags(messages::go_flags& flags) {
    flags
        .add("cleanup-dead-servers", &cleanup_dead_servers,
             "Remove dead servers from the Raft configuration automatically.")
        .add("disable-upgrade-migration", &disable_upgrade_migration,
             "Stored for compatibility; has no effect.")
        .add("last-contact-threshold", &last_contact_threshold,
             "Maximum time without contact with the leader before a server is unhealthy.")
        .add("max-trailing-logs", &max_trailing_logs,
             "Maximum number of log entries that a healthy server may trail the leader by.")
        .add("min-quorum", &min_quorum,
             "Minimum number of voters to keep when removing dead servers.")
        .add("redundancy-zone-tag", &redundancy_zone_tag,
             "Stored for compatibility; has no effect.")
        .add("server-stabilization-time", &server_stabilization_time,
             "Time that a server must have been dead before it is removed.")
        .add("upgrade-version-tag", &upgrade_version_tag,
             "Stored for compatibility; has no effect.");
  }

  void apply_to(json::object& rules) const {
    set(rules, "CleanupDeadServers", cleanup_dead_servers);
    set(rules, "DisableUpgradeMigration", disable_upgrade_migration);
    set(rules, "MaxTrailingLogs", max_trailing_logs);
    set(rules, "MinQuorum", min_quorum);
    set(rules, "RedundancyZoneTag", redundancy_zone_tag);
    set(rules, "UpgradeVersionTag", upgrade_version_tag);
    set(rules, "LastContactThreshold", text_of(last_contact_threshold));
    set(rules, "ServerStabilizationTime", text_of(server_stabilization_time));
  }

 private:
  static std::optional<std::string> text_of(std::optional<std::chrono::nanoseconds> time) {
    return time ? std::optional(messages::to_go_duration(*time)) : std::nullopt;
  }
  template <class Value>
  static void set(json::object& rules, json::string_view name, const std::optional<Value>& value) {
    if (value)
      rules[name] = *value;
  }
};

int set_config(command_context& ctx) {
  rule_changes changes;
  changes.add_flags(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  const auto current = ctx.client.expect<json_object>("GET", configuration_path);
  if (!current)
    return failed_request(ctx, "Error querying Autopilot configuration", current.error());
  auto rules = current->value;
  changes.apply_to(rules);
  // Not over what somebody else has changed since.
  const auto answer =
      ctx.client.expect<bool>("PUT", configuration_path, {{"cas", number_at(rules, "ModifyIndex")}},
                              json::serialize(rules));
  if (!answer)
    return failed_request(ctx, "Error setting Autopilot configuration", answer.error());
  if (!answer->value) {
    ctx.out("Configuration could not be atomically updated, please try again\n");
    return 1;
  }
  ctx.out("Configuration updated!\n");
  return 0;
}

// -- operator autopilot, state ---------------------------------------------------------

// By server name. Empty if the agent cannot tell: Consul and 0.11.0 lack the route.
json::object troupe_versions(const api_client& client) {
  const auto answer = client.expect<json_object>("GET", "/v1/operator/upgrade/status");
  json::object versions;
  for (const auto& agent : objects_in(answer ? answer->value : json_object(), "Agents"))
    versions[text_at(agent, "Node")] = text_at(agent, "Version");
  return versions;
}

std::string text_of_server(const json::object& server, const json::object& versions) {
  std::string out = fmt::format("   {}\n", text_at(server, "ID"));
  const auto line = [&out](std::string_view name, std::string_view value) {
    out += fmt::format("      {:<17}{}\n", name, value);
  };
  line("Name:", text_at(server, "Name"));
  line("Address:", text_at(server, "Address"));
  line("Version:", text_at(server, "Version"));
  // Scripts search for "Version:", so this label avoids the word.
  if (const auto version = text_at(versions, text_at(server, "Name")); !versions.empty())
    line("Troupe:", version.empty() ? "unknown" : version);
  line("Status:", text_at(server, "Status"));
  line("Node Type:", text_at(server, "NodeType"));
  line("Node Status:", text_at(server, "NodeStatus"));
  line("Healthy:", bool_at(server, "Healthy") ? "true" : "false");
  line("Last Contact:", text_at(server, "LastContact"));
  line("Last Term:", number_at(server, "LastTerm"));
  line("Last Index:", number_at(server, "LastIndex"));
  if (bool_at(server, "ReadReplica"))
    line("Read Replica:", "true");
  std::map<std::string, std::string> sorted;
  const auto meta = object_at(server, "Meta");
  for (const auto& each : meta)
    sorted[std::string(each.key())] = text_at(meta, std::string_view(each.key()));
  if (!sorted.empty())
    out += "      Meta\n";
  for (const auto& [key, value] : sorted)
    out += fmt::format("         {}: {}\n", messages::go_quote(key), messages::go_quote(value));
  return out;
}

std::string list_of_ids(std::string_view title, const string_list& ids) {
  std::string out = fmt::format("{}:\n", title);
  for (const auto& each : ids)
    out += fmt::format("   {}\n", each);
  return out;
}

std::string text_of_state(const json::object& state, const json::object& versions) {
  std::string out;
  const auto line = [&out](std::string_view name, std::string_view value) {
    out += fmt::format("{:<30}{}\n", name, value);
  };
  line("Healthy:", bool_at(state, "Healthy") ? "true" : "false");
  line("Failure Tolerance:", number_at(state, "FailureTolerance"));
  line("Optimistic Failure Tolerance:", number_at(state, "OptimisticFailureTolerance"));
  line("Leader:", text_at(state, "Leader"));
  out += list_of_ids("Voters", strings_in(state, "Voters"));
  if (const auto replicas = strings_in(state, "ReadReplicas"); !replicas.empty())
    out += list_of_ids("Read Replicas", replicas);
  std::map<std::string, std::string> sorted;
  const auto servers = object_at(state, "Servers");
  for (const auto& each : servers) {
    if (each.value().is_object())
      sorted[std::string(each.key())] = text_of_server(each.value().as_object(), versions);
  }
  out += "Servers:\n";
  for (const auto& [id, text] : sorted)
    out += text;
  return out;
}

int state(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto answer = ctx.client.expect<json_object>("GET", "/v1/operator/autopilot/state");
  if (!answer)
    return failed_request(ctx, "Error querying Autopilot state", answer.error());
  if (ctx.is_json())
    show_json(answer->body, ctx);
  else
    ctx.out(text_of_state(answer->value, troupe_versions(ctx.client)) + "\n");
  return 0;
}

}  // namespace

std::vector<command> operator_commands() {
  return {
      {"operator raft list-peers", "List the Raft peers", syntax::lenient("[options]"),
       "Lists the servers in the Raft configuration and how far each trails the leader. Use -stale "
       "if the cluster has no leader.",
       "$0 operator raft list-peers", list_peers},
      {"operator raft remove-peer", "Remove a server from the Raft configuration",
       syntax::strict("[options]"),
       "Removes a permanently failed server from the Raft configuration. If `$0 members` still "
       "lists it, use `$0 force-leave` instead. The leader refuses unless a majority of the "
       "remaining voters responds.",
       "$0 operator raft remove-peer -address=10.0.0.3:8300", remove_peer},
      {"operator raft transfer-leader", "Transfer Raft leadership to another server",
       syntax::strict("[options]"), "Transfers Raft leadership to another voter.",
       "$0 operator raft transfer-leader", transfer_leader},
      {"operator autopilot get-config", "Show the Autopilot configuration",
       syntax::lenient("[options]"),
       "Shows the thresholds for server health and dead server cleanup.",
       "$0 operator autopilot get-config", get_config},
      {"operator autopilot set-config", "Update the Autopilot configuration",
       syntax::strict("[options]"),
       "Updates the specified Autopilot settings. The others keep their values.",
       "$0 operator autopilot set-config -cleanup-dead-servers=false", set_config},
      {"operator autopilot state", "Show server health and failure tolerance",
       syntax::lenient("[options]"),
       "Shows the health of each server, and how many servers can fail without loss of quorum.",
       "$0 operator autopilot state -format=json", state},
  };
}

}  // namespace troupe::gateway::cli
