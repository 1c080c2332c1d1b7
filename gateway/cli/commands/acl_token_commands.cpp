// acl token, acl bootstrap and acl set-agent-token.
#include <filesystem>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/acl_links.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

messages::result<std::string> secret_argument(const std::string& argument, const terminal& with) {
  auto secret = text_argument(argument, with);
  if (secret)
    secret->erase(secret->find_last_not_of(" \t\r\n") + 1);
  return secret;
}

int bootstrap(command_context& ctx) {
  acl_request request(ctx);
  if (const auto done = request.parse())
    return *done;
  const auto& words = ctx.flags.rest();
  std::string body;
  if (!words.empty()) {
    // Consul takes a file name without the @.
    std::error_code ignored;
    const bool is_file = words.front() != "-" && !messages::is_uuid(words.front()) &&
                         std::filesystem::exists(words.front(), ignored);
    const auto secret = secret_argument((is_file ? "@" : "") + words.front(), ctx);
    if (!secret)
      return ctx.fail("Error reading secret: " + secret.error().detail);
    body = json::serialize(json::object{{"BootstrapSecret", *secret}});
  }
  return request.send("PUT", "/v1/acl/bootstrap", body, "Failed ACL bootstrapping", show_token);
}

messages::go_flags& add_accessor_flags(messages::go_flags& flags, std::string& accessor) {
  return flags
      .add("accessor-id", &accessor,
           "Accessor ID of the token, a unique prefix of it, or \"anonymous\".")
      .add("id", &accessor, "Deprecated: use -accessor-id.");
}

// Each -merge-* flag turns the plain flags of its kind into their -append-* form.
struct merge_flags {
  bool policies = false;
  bool roles = false;
  bool services = false;
  bool nodes = false;

  void add_flags(messages::go_flags& flags) {
    flags
        .add("merge-policies", &policies,
             "Deprecated: use -append-policy-id or -append-policy-name.")
        .add("merge-roles", &roles, "Deprecated: use -append-role-id or -append-role-name.")
        .add("merge-service-identities", &services, "Deprecated: use -append-service-identity.")
        .add("merge-node-identities", &nodes, "Deprecated: use -append-node-identity.");
  }

  // Any other plain flag replaces all links, except those of the merged kinds.
  void drop_replaced(json::object& token, link_flags plain) const {
    json::object merged;
    const auto keep = [&](bool is_merged, const char* field, std::initializer_list<texts*> given) {
      if (!is_merged)
        return;
      for (auto* each : given)
        each->clear();
      if (const auto* stored = token.if_contains(field))
        merged[field] = *stored;
    };
    keep(policies, "Policies", {&plain.policy_ids, &plain.policy_names});
    keep(roles, "Roles", {&plain.role_ids, &plain.role_names});
    keep(services, "ServiceIdentities", {&plain.services});
    keep(nodes, "NodeIdentities", {&plain.nodes});
    if (!plain.any())
      return;
    clear_links(token);
    for (const auto& each : merged)
      token[each.key()] = each.value();
  }
};

int create_token(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  links_given links;
  std::string accessor;
  std::string secret;
  std::string description;
  std::string name;
  std::string ttl;
  bool local = false;
  ctx.flags.add("accessor", &accessor, "Accessor ID for the token, a UUID. Default: a random UUID.")
      .add("name", &name, "Name of the token.")
      .add("secret", &secret, "Secret ID for the token, a UUID. Default: a random UUID.")
      .add("description", &description, "Human-readable description.")
      .add("expires-ttl", &ttl,
           "Time until the token expires, such as 30m. Default: no expiration.")
      .add("local", &local,
           "Create a token that is valid only in this datacenter and is not replicated.");
  links.add_flags(ctx.flags, true);
  if (const auto done = request.parse())
    return *done;
  if (!links.plain.any())
    return ctx.fail(
        "Cannot create a token without specifying -policy-name, -policy-id, -role-name, -role-id, "
        "-service-identity, -node-identity, -templated-policy, or -templated-policy-file at least "
        "once");
  json::object body{{"Description", description}, {"Local", local}};
  for (const auto& [key, value] :
       {std::pair("AccessorID", &accessor), std::pair("SecretID", &secret),
        std::pair("ExpirationTTL", &ttl), std::pair("Name", &name)}) {
    if (!value->empty())
      body[key] = *value;
  }
  if (auto applied = links.apply_to(body, request); !applied)
    return failed_request(ctx, "Error", applied.error());
  return request.send("PUT", "/v1/acl/token", json::serialize(body), "Failed to create new token",
                      show_token);
}

int update_token(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  links_given links;
  std::string accessor;
  std::string name;
  std::optional<std::string> description;
  add_accessor_flags(ctx.flags, accessor)
      .add("name", &name, "New name of the token.")
      .add("description", &description, "Human-readable description.");
  links.add_flags(ctx.flags, true);
  links.appended.add_flags(ctx.flags, true, "append-");
  links.replacing.add_flags(ctx.flags, "replace-");
  merge_flags merge;
  merge.add_flags(ctx.flags);
  if (const auto done = request.parse())
    return *done;
  if (accessor.empty())
    return ctx.fail("Cannot update a token without specifying the -accessor-id parameter");
  const auto id = request.id_of(token_kind, accessor);
  if (!id)
    return failed_request(ctx, "Error determining token ID", id.error());
  const auto path = "/v1/acl/token/" + escape(*id, false);
  auto present = request.present(path);
  if (!present)
    return failed_request(ctx, "Error when retrieving current token", present.error());
  auto& body = *present;
  for (const auto* kept_by_servers : {"CreateTime", "Name", "AuthMethod"})
    body.erase(kept_by_servers);
  merge.drop_replaced(body, links.plain);
  if (auto applied = links.apply_to(body, request); !applied)
    return failed_request(ctx, "Error", applied.error());
  if (!name.empty())
    body["Name"] = name;
  if (description)
    body["Description"] = *description;
  return request.send("PUT", path, json::serialize(body), "Failed to update token", show_token);
}

int read_token(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  std::string accessor;
  bool own = false;
  bool expanded = false;
  add_accessor_flags(ctx.flags, accessor)
      .add("expanded", &expanded,
           "Also show the rules of the token's policies, roles and identities.")
      .add("self", &own, "Show the token that authenticates this request.");
  if (const auto done = request.parse())
    return *done;
  if (accessor.empty() && !own)
    return ctx.fail("Must specify the -accessor-id parameter");
  const auto id = own ? messages::result<std::string>("self") : request.id_of(token_kind, accessor);
  if (!id)
    return failed_request(ctx, "Error determining token ID", id.error());
  api_client::parameters query;
  if (expanded)
    query.emplace_back("expanded", "true");
  const auto response = ctx.client.expect<json::value>("GET", "/v1/acl/token/" + escape(*id, false),
                                                       std::move(query));
  if (!response)
    return failed_request(ctx, "Error reading token", response.error());
  return request.show(*response, expanded ? show_expanded_token : show_token);
}

int clone_token(command_context& ctx) {
  acl_request request(ctx);
  std::string accessor;
  std::string description;
  add_accessor_flags(ctx.flags, accessor)
      .add("description", &description, "Description of the new token.");
  if (const auto done = request.parse())
    return *done;
  if (accessor.empty())
    return ctx.fail("Cannot clone a token without specifying the -accessor-id parameter");
  const auto id = request.id_of(token_kind, accessor);
  if (!id)
    return failed_request(ctx, "Error determining token ID", id.error());
  return request.send("PUT", "/v1/acl/token/" + escape(*id, false) + "/clone",
                      json::serialize(json::object{{"Description", description}}),
                      "Error cloning token", show_token);
}

int delete_token(command_context& ctx) {
  acl_request request(ctx, acl_request::format_unused);
  std::string accessor;
  add_accessor_flags(ctx.flags, accessor);
  if (const auto done = request.parse())
    return *done;
  if (accessor.empty())
    return ctx.fail("Must specify the -accessor-id parameter");
  const auto id = request.id_of(token_kind, accessor);
  if (!id)
    return failed_request(ctx, "Error determining token ID", id.error());
  const auto gone = ctx.client.expect("DELETE", "/v1/acl/token/" + escape(*id, false));
  if (!gone)
    return failed_request(ctx, fmt::format("Error deleting token \"{}\"", *id), gone.error());
  ctx.out(fmt::format("Token \"{}\" deleted successfully\n", *id));
  return 0;
}

constexpr const char* all_tokens = token_kind.list_path;

int set_agent_token(command_context& ctx) {
  acl_request request(ctx, acl_request::format_unused);
  if (const auto done = request.parse())
    return *done;
  const auto& words = ctx.flags.rest();
  const auto secret = secret_argument(words[1], ctx);
  if (!secret)
    return ctx.fail("Error reading secret: " + secret.error().detail);
  const auto set = ctx.client.expect("PUT", "/v1/agent/token/" + escape(words[0], false), {},
                                     json::serialize(json::object{{"Token", *secret}}));
  if (!set)
    return failed_request(ctx, "Failed to set ACL token", set.error());
  ctx.out(fmt::format("ACL token \"{}\" set successfully\n", words[0]));
  return 0;
}

}  // namespace

std::vector<command> acl_token_commands() {
  return {
      {"acl bootstrap", "Bootstrap the ACL system", syntax::strict("[options] [SECRET]"),
       "Creates the initial management token, which has unlimited permissions. This works only "
       "once, so store the secret ID. To choose the secret ID, pass a UUID as SECRET: the text, "
       "FILE, @FILE, or - for standard input.",
       "$0 acl bootstrap", bootstrap},
      {"acl set-agent-token", "Set one of the agent's own ACL tokens",
       syntax::strict("[options] TYPE TOKEN"),
       "Sets an ACL token that the agent uses. TYPE is default, agent, recovery, dns, replication "
       "or config_file_service_registration. TOKEN is the secret ID, @FILE, or - for standard "
       "input. The token survives a restart only if "
       "acl.enable_token_persistence is set.",
       "$0 acl set-agent-token default 5d2b1f0e-0d0e-4b6a-9b0b-1d5f7a3f1c11", set_agent_token},
      {"acl token create", "Create an ACL token", syntax::strict("[options]"),
       "Creates a token with the permissions of the linked policies, roles and identities. At "
       "least one link is required.",
       "$0 acl token create -description=web -service-identity=web", create_token},
      {"acl token read", "Show an ACL token", syntax::lenient("[options]"),
       "Shows the token with the given accessor ID, or with -self the caller's token.",
       "$0 acl token read -self", read_token},
      {"acl token list", "List ACL tokens", syntax::lenient("[options]"),
       "Lists all tokens with their policies, roles and identities.", "$0 acl token list",
       list_all<&all_tokens, show_listed_token>},
      {"acl token update", "Update an ACL token", syntax::strict("[options]"),
       "Updates a token. The -policy-*, -role-* and identity flags replace all of the token's "
       "links. The -append-* flags add links. The -replace-* flags replace only its templated "
       "policies.",
       "$0 acl token update -accessor-id=ID -policy-name=reader", update_token},
      {"acl token clone", "Clone an ACL token", syntax::strict("[options]"),
       "Creates a token with the same permissions and a new accessor ID and secret ID.",
       "$0 acl token clone -accessor-id=ID", clone_token},
      {"acl token delete", "Delete an ACL token", syntax::strict("[options]"),
       "Deletes a token. Requests that use it are then rejected.",
       "$0 acl token delete -accessor-id=ID", delete_token},
  };
}

}  // namespace troupe::gateway::cli
