#include "gateway/cli/commands/cluster_commands.hpp"

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr const char* discard_path = "/v1/operator/cluster/discard";

int adopt_cluster(command_context& ctx) {
  if (const auto done = ctx.parse())
    return *done;
  return request_adoption(ctx);
}

int discard_cluster(command_context& ctx) {
  bool force = false;
  ctx.flags.add("force", &force, "Discard CLUSTER even if it is a later recovery of this one.");
  if (const auto done = ctx.parse())
    return *done;
  const auto& cluster = ctx.flags.rest().front();
  const auto preview = preview_discard(ctx.client);
  if (!preview)
    return failed_request(ctx, "Error discarding the cluster", preview.error());
  if (preview->status != 200)
    ctx.err("Warning: the agent or its leader predates 0.14.0, and cannot count the lost writes\n");
  for (const auto& other : objects_in(preview->value, "Others")) {
    if (text_at(other, "ID") == cluster)
      ctx.out(loss_on_discard(other));
  }
  return request_discard(ctx, cluster, force);
}

int forget_cluster(command_context& ctx) {
  if (const auto done = ctx.parse())
    return *done;
  if (const auto response = ctx.client.expect("PUT", "/v1/agent/cluster/forget"); !response)
    return failed_request(
        ctx, "Error forgetting the cluster (in an outage, use the agent_recovery token)",
        response.error());
  ctx.out("This agent now accepts the state of the next server that responds\n");
  return 0;
}

}  // namespace

messages::result<typed_response<json_object>> preview_discard(const api_client& client) {
  return client.expect<json_object>("PUT", discard_path, {{"dry-run", ""}}, {}, {200, 400});
}

std::string loss_on_discard(const json_object& other) {
  const auto count = number_at(other, "LostWrites");
  const auto writes = fmt::format("{} {} write{}", bool_at(other, "UpperBound") ? "up to" : "about",
                                  count, count == "1" ? "" : "s");
  auto text = fmt::format("Discarding cluster {} (servers: {}) drops {}\n", text_at(other, "ID"),
                          fmt::join(strings_in(other, "Servers"), ", "),
                          bool_at(other, "Unrelated") ? "all of its data, from " + writes
                                                      : writes + " that this cluster lacks");
  if (const auto names = strings_in(other, "UnreachableServers"); !names.empty())
    text += fmt::format("  Its unreachable servers may have more: {}\n", fmt::join(names, ", "));
  return text;
}

int request_discard(const command_context& ctx, const std::string& cluster, bool force) {
  api_client::parameters query{{"cluster", cluster}};
  if (force)
    query.emplace_back("force", "");
  if (const auto response = ctx.client.expect("PUT", discard_path, query); !response)
    return failed_request(ctx, "Error discarding the cluster", response.error());
  ctx.out("Discarded cluster " + cluster +
          ": its responding servers move their data to damaged/, and join this one.\nRepeat "
          "this for a server that was down, once it runs.\nTheir "
          "configuration now applies here, including any acl.tokens.initial_management.\n");
  return 0;
}

int request_adoption(const command_context& ctx) {
  if (const auto response = ctx.client.expect("PUT", "/v1/operator/cluster/adopt"); !response)
    return failed_request(ctx, "Error adopting the cluster", response.error());
  ctx.out("Adopted the cluster: agents whose own cluster is down now follow it\n");
  return 0;
}

std::vector<command> cluster_commands() {
  return {
      {"operator cluster accept", "Make servers, agents and replicators follow this cluster",
       syntax::strict("[options]"),
       "Run it on a server of the cluster to keep, after a rebuild, a restore, a rollback or a "
       "split. The servers of other clusters in the gossip pool set their data aside and join, "
       "agents follow, a rollback notice is cleared, and the replicators that stopped because this "
       "cluster is new resume in every datacenter.\n\n"
       "It first lists what would be lost, and then changes nothing without -force. It never "
       "discards a later recovery of this cluster. It exits with 1 unless every step is done, and "
       "may be repeated. The token needs operator:write in all these clusters.",
       "$0 operator cluster accept -dry-run\n$0 operator cluster accept -copy-back",
       accept_cluster},
      {"operator cluster adopt", "Make agents accept a rebuilt cluster",
       syntax::strict("[options]"),
       "Agents that knew an earlier cluster refuse a new one if it may allow more access, or if "
       "disposable_data is false. This makes them accept it without a restore. It changes no data, "
       "so first write the intentions, tokens and keys that applications need.",
       "$0 operator cluster adopt", adopt_cluster},
      {"operator cluster discard", "Give up a second cluster in the gossip pool",
       syntax::strict("[options] CLUSTER"),
       "Run it on the cluster to keep. The servers of CLUSTER, which `$0 status` names, set their "
       "data aside and join this cluster, and their agents follow. The token needs operator:write "
       "in both clusters. It first prints how many writes that drops. Without -force it refuses to "
       "discard a later recovery of this cluster.",
       "$0 operator cluster discard 5d41402abc4b2a77", discard_cluster},
      {"operator cluster forget", "Make one agent accept an older state or another cluster",
       syntax::strict("[options]"),
       "The agent forgets which cluster it follows and what it has seen of it. Revoked tokens and "
       "intentions may then work again there. The token needs agent:write.",
       "$0 operator cluster forget", forget_cluster},
  };
}

}  // namespace troupe::gateway::cli
