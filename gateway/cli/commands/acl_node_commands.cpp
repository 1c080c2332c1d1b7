// acl tokenless-agents and acl node: which agents the servers trust.
#include <string>
#include <type_traits>
#include <vector>

#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/acl_parts.hpp"
#include "gateway/cli/table.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

constexpr const char* tokenless_path = "/v1/acl/tokenless-agents";
constexpr const char* revoked_nodes_path = "/v1/acl/revoked-nodes";

std::string show_tokenless(const json::object& row) {
  return fmt::format("Tokenless agents are {}\n", bool_at(row, "Allowed") ? "allowed" : "denied");
}

int read_tokenless(command_context& ctx) {
  acl_request request(ctx);
  if (const auto done = request.parse())
    return *done;
  return request.send("GET", tokenless_path, {}, "Error reading the setting", show_tokenless);
}

template <bool allowed>
int set_tokenless(command_context& ctx) {
  acl_request request(ctx);
  if (const auto done = request.parse())
    return *done;
  const json::object setting{{"Allowed", allowed}};
  const auto body = json::serialize(setting);
  if (const auto response = ctx.client.expect("PUT", tokenless_path, {}, body); !response)
    return failed_request(ctx, "Error changing the setting", response.error());
  ctx.out(request.format == "json" ? body + "\n" : show_tokenless(setting));
  return 0;
}

template <bool revoked>
int set_revoked(command_context& ctx) {
  acl_request request(ctx);
  if (const auto done = request.parse())
    return *done;
  const auto& words = ctx.flags.rest();
  const auto& node = words.front();
  const auto response = ctx.client.expect<std::conditional_t<revoked, json_object, confirmation>>(
      revoked ? "PUT" : "DELETE", fmt::format("{}/{}", revoked_nodes_path, escape(node, false)));
  if (!response)
    return failed_request(ctx, revoked ? "Error revoking node" : "Error reinstating node",
                          response.error());
  ctx.out(request.format == "json"
              ? response->body + "\n"
              : fmt::format("Node \"{}\" {}\n", node, revoked ? "revoked" : "reinstated"));
  if constexpr (revoked) {
    if (!bool_at(response->value, "WasInCatalog"))
      ctx.err(fmt::format("Warning: node \"{}\" was not in the catalog; check the name\n", node));
  }
  return 0;
}

int list_revoked(command_context& ctx) {
  acl_request request(ctx);
  if (const auto done = request.parse())
    return *done;
  const auto response = ctx.client.expect<object_list>("GET", revoked_nodes_path);
  if (!response)
    return failed_request(ctx, "Failed to retrieve the list", response.error());
  std::vector<texts> rows{texts{"Node", "Revoked"}};
  for (const auto& row : response->value)
    rows.push_back({text_at(row, "Node"), text_at(row, "RevokeTime")});
  ctx.out(request.format == "json" ? response->body + "\n" : table(rows));
  return 0;
}

}  // namespace

std::vector<command> acl_node_commands() {
  return {
      {"acl tokenless-agents status", "Show whether agents need an ACL token",
       syntax::lenient("[options]"),
       "Shows whether servers accept agents that have no ACL token. A datacenter upgraded from "
       "0.10.0 or earlier allows them until an operator denies them.",
       "$0 acl tokenless-agents status", read_tokenless},
      {"acl tokenless-agents allow", "Accept agents without an ACL token",
       syntax::strict("[options]"),
       "Allows any agent that can reach the servers to register any service, and servers of other "
       "datacenters to replicate keys, without an ACL token.",
       "$0 acl tokenless-agents allow", set_tokenless<true>},
      {"acl tokenless-agents deny", "Require an ACL token or node certificate",
       syntax::strict("[options]"),
       "Requires every agent to have an ACL token or a node certificate. Run `$0 acl refused` "
       "first to see which agents still need a token.",
       "$0 acl tokenless-agents deny", set_tokenless<false>},
      {"acl node revoke", "Revoke a node's certificates", syntax::strict("[options] NAME"),
       "Revokes every certificate issued to the node so far and deregisters its services. A new "
       "join token enrolls it again. Its ACL tokens stay valid. A server cannot be revoked.",
       "$0 acl node revoke web-3", set_revoked<true>},
      {"acl node reinstate", "Undo the revocation of a node", syntax::strict("[options] NAME"),
       "Makes servers accept the node's earlier certificates again.", "$0 acl node reinstate web-3",
       set_revoked<false>},
      {"acl node list-revoked", "List revoked nodes", syntax::lenient("[options]"),
       "Lists revoked nodes. Servers reject their certificates that were issued before the time "
       "shown.",
       "$0 acl node list-revoked", list_revoked},
  };
}

}  // namespace troupe::gateway::cli
