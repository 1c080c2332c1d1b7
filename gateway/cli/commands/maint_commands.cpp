// maint: takes a node, or one of its services, out of use for a while.
#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr std::string_view node_check = "_node_maintenance";
constexpr std::string_view service_checks = "_service_maintenance:";

struct maintenance_options {
  bool enable = false;
  bool disable = false;
  std::string reason;
  std::string service;
  std::string node;  // empty: the agent's
};

std::string misuse_of_maint(const maintenance_options& options) {
  if (options.enable && options.disable)
    return "Only one of -enable or -disable may be provided";
  if (!options.enable && !options.reason.empty())
    return "Reason may only be provided with -enable";
  if (!options.enable && !options.disable && !options.service.empty())
    return "Service requires either -enable or -disable";
  return {};
}

std::string maintenance_text(const boost::json::object& checks) {
  std::string out;
  for (const auto& each : checks) {
    const auto check = object_at(checks, each.key());
    out += std::string_view(each.key()) == node_check
               ? fmt::format("Node:\n  Name:   {}\n", text_at(check, "Node"))
               : fmt::format("Service:\n  ID:     {}\n", text_at(check, "ServiceID"));
    out += fmt::format("  Reason: {}\n\n", text_at(check, "Notes"));
  }
  return out;
}

// By ID, as the agent itself shows its own. `node` is empty for those.
messages::result<json_object> checks_of_node(const api_client& client, const std::string& node) {
  if (node.empty()) {
    const auto own = client.expect<json_object>("GET", "/v1/agent/checks");
    return own ? messages::result<json_object>(own->value) : own.error();
  }
  const auto listed = client.expect<object_list>("GET", "/v1/health/node/" + escape(node, false));
  if (!listed)
    return listed.error();
  json_object checks;
  for (const auto& check : listed->value) {
    // One that passes is an order to end it, which the agent has yet to hear.
    if (text_at(check, "Status") == "critical")
      checks[text_at(check, "CheckID")] = check;
  }
  return checks;
}

int list_maintenance(const maintenance_options& options, const command_context& ctx) {
  const auto answer = checks_of_node(ctx.client, options.node);
  if (!answer)
    return failed_request(ctx, "Error getting checks", answer.error());
  boost::json::object found;
  for (const auto& each : *answer) {
    const std::string_view id = each.key();
    if (id == node_check || id.starts_with(service_checks))
      found[each.key()] = each.value();
  }
  if (ctx.is_json())
    show_json(found, ctx);
  else
    ctx.out(maintenance_text(found));
  return 0;
}

int change_maintenance(const api_client& client, const maintenance_options& options,
                       const terminal& with) {
  const bool of_node = options.service.empty();
  api_client::parameters query{{"enable", options.enable ? "true" : "false"}};
  if (options.enable)
    query.emplace_back("reason", options.reason);
  if (!options.node.empty())
    query.emplace_back("node", options.node);
  const auto answer =
      client.expect("PUT",
                    of_node ? "/v1/agent/maintenance"
                            : "/v1/agent/service/maintenance/" + escape(options.service, false),
                    query);
  if (!answer)
    return failed_request(
        with,
        fmt::format("Error {} {} maintenance", options.enable ? "enabling" : "disabling",
                    of_node ? "node" : "service"),
        answer.error());
  with.out(fmt::format("{} maintenance is now {}{}\n", of_node ? "Node" : "Service",
                       options.enable ? "enabled" : "disabled",
                       of_node ? "" : " for " + messages::go_quote(options.service)));
  return 0;
}

int maint(command_context& ctx) {
  maintenance_options options;
  ctx.add_format_flag("Output format of the list: pretty or json.");
  ctx.flags.add("disable", &options.disable, "Disable maintenance mode.")
      .add("enable", &options.enable, "Enable maintenance mode.")
      .add("node", &options.node,
           "Name of the node. An offline node applies the change when it returns. Default: the "
           "agent's node.")
      .add("reason", &options.reason,
           "With -enable: the reason, which is stored in the maintenance check's notes.")
      .add("service", &options.service,
           "ID of a service instance on the node. Default: the whole node.");
  if (const auto done = ctx.parse())
    return *done;
  if (const auto why = misuse_of_maint(options); !why.empty())
    return ctx.fail(why);
  return options.enable || options.disable ? change_maintenance(ctx.client, options, ctx)
                                           : list_maintenance(options, ctx);
}

}  // namespace

std::vector<command> maint_commands() {
  return {{"maint", "Control node or service maintenance mode",
           syntax::lenient("[options]", {"enable", "disable"}),
           "Puts a node or a service instance into maintenance mode, which excludes it from DNS "
           "responses and from queries for healthy instances. Without -enable or -disable, lists "
           "what is in maintenance mode and why.",
           "$0 maint -enable -service=web -reason=\"new disk\"\n$0 maint\n"
           "$0 maint -enable -node=app-6\n"
           "$0 maint -disable -service=web",
           maint}};
}

}  // namespace troupe::gateway::cli
