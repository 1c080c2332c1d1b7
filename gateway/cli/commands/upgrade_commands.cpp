// operator upgrade status and finalize.
#include <string>
#include <vector>

#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"

namespace troupe::gateway::cli {

namespace {

std::string upgrade_summary(const boost::json::object& status) {
  const auto* level = status.if_contains("FeatureLevel");
  const auto rollback = text_at(status, "Rollback");
  const auto blockers = strings_in(status, "Blockers");
  auto text = fmt::format(
      "Feature level: {} (latest: {})\nRollback:      {}\n",
      level != nullptr && level->is_number() ? number_at(status, "FeatureLevel") : "unknown",
      number_at(status, "LatestFeatureLevel"), rollback);
  for (const auto& blocker : blockers)
    text += fmt::format("Finalize:      blocked: {}\n", blocker);
  if (blockers.empty() && rollback != "unknown")
    text += fmt::format("Finalize:      {}\n", rollback == "possible" ? "ready" : "done");
  return text;
}

std::string version_table(const boost::json::object& status) {
  std::vector<std::vector<std::string>> rows{{"Node", "Type", "Status", "Version"}};
  for (const auto& agent : objects_in(status, "Agents")) {
    const auto version = text_at(agent, "Version");
    rows.push_back({text_at(agent, "Node"), text_at(agent, "Type"), text_at(agent, "Status"),
                    version.empty() ? "unknown" : version});
  }
  return table(rows);
}

int show_upgrade(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto response = ctx.client.expect<json_object>("GET", "/v1/operator/upgrade/status");
  if (!response)
    return failed_request(ctx, "Error reading the upgrade status", response.error());
  const auto& status = response->value;
  if (ctx.is_json())
    show_json(response->body, ctx);
  else
    ctx.out(upgrade_summary(status) + "\n" + version_table(status));
  if (bool_at(status, "ResultsFilteredByACLs"))
    ctx.err("Some clients are not listed: the token lacks node:read on them\n");
  return 0;
}

int finalize_upgrade(command_context& ctx) {
  if (const auto done = ctx.parse())
    return *done;
  if (const auto response = ctx.client.expect("PUT", "/v1/operator/upgrade/finalize"); !response)
    return failed_request(ctx, "Error", response.error());
  ctx.out(
      "The upgrade is finalized: all features are available, and servers cannot be rolled back\n");
  return 0;
}

}  // namespace

std::vector<command> upgrade_commands() {
  return {
      {"operator upgrade finalize", "Enable new features and give up the rollback",
       syntax::strict("[options]"),
       "Raises the datacenter's feature level to that of its servers. Afterwards no server can run "
       "an earlier version, so save a snapshot first. It is refused while a server is older or "
       "does "
       "not respond, and may be repeated.",
       "$0 operator upgrade finalize", finalize_upgrade},
      {"operator upgrade status", "List each agent's troupe version", syntax::strict("[options]"),
       "Shows the datacenter's feature level, whether its servers can be rolled back, and each "
       "agent's troupe version. Clients before 0.12.0 report none. Send it to an upgraded agent.",
       "$0 operator upgrade status", show_upgrade},
  };
}

}  // namespace troupe::gateway::cli
