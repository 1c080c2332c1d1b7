// acl: policies and roles.
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/acl_links.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

constexpr const char* all_policies = policy_kind.list_path;
constexpr const char* all_roles = role_kind.list_path;

struct policy_given {
  std::string id;
  std::string name;
  std::optional<std::string> description;
  std::optional<std::string> rules;
  texts datacenters;

  void add_flags(messages::go_flags& flags) {
    flags.add("name", &name, "Name of the policy.")
        .add("description", &description, "Human-readable description.")
        .add("rules", &rules,
             "Policy rules in HCL or JSON: the text, @FILE, or - for standard input.")
        .add("valid-datacenter", &datacenters,
             "Datacenter in which the policy applies. Can be repeated. Default: all datacenters.");
  }
  messages::result<void> apply_to(json::object& body, const terminal& with) const {
    if (!name.empty())
      body["Name"] = name;
    if (description)
      body["Description"] = *description;
    if (rules) {
      const auto text = text_argument(*rules, with);
      if (!text)
        return text.error();
      if (text->empty() && !rules->empty())
        with.err("Warning: the input of -rules is empty, so the policy has no rules\n");
      body["Rules"] = *text;
    }
    if (!datacenters.empty())
      body["Datacenters"] = json::array(datacenters.begin(), datacenters.end());
    return {};
  }
};

int create_policy(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  policy_given given;
  given.add_flags(ctx.flags);
  if (const auto done = request.parse())
    return *done;
  if (given.name.empty())
    return ctx.fail("Missing require '-name' flag");
  json::object body;
  if (auto taken = given.apply_to(body, ctx); !taken)
    return ctx.fail("Error loading rules: " + taken.error().detail);
  return request.send("PUT", "/v1/acl/policy", json::serialize(body), "Failed to create new policy",
                      show_policy);
}

int update_policy(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  policy_given given;
  given.add_flags(ctx.flags);
  bool no_merge = false;
  ctx.flags.add("id", &given.id, "ID of the policy, or a unique prefix. Required to rename it.")
      .add("no-merge", &no_merge,
           "Clear the description, rules and datacenters unless they are specified.");
  if (const auto done = request.parse())
    return *done;
  if (given.id.empty() && given.name.empty())
    return ctx.fail("Must specify the -id or -name parameter");
  const auto id = request.id_of(policy_kind, given.id, given.name);
  if (!id)
    return failed_request(ctx, "Error determining policy ID", id.error());
  const auto path = "/v1/acl/policy/" + escape(*id, false);
  auto present = request.present(path);
  if (!present)
    return failed_request(ctx, "Error when retrieving current policy", present.error());
  auto& body = *present;
  if (no_merge)
    body = json::object{{"ID", *id}, {"Name", text_at(body, "Name")}};
  if (auto taken = given.apply_to(body, ctx); !taken)
    return ctx.fail("Error loading rules: " + taken.error().detail);
  return request.send("PUT", path, json::serialize(body), "Error updating policy", show_policy);
}

int create_role(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  links_given links;
  std::string name;
  std::string description;
  ctx.flags.add("name", &name, "Name of the role.")
      .add("description", &description, "Human-readable description.");
  links.add_flags(ctx.flags, false);
  if (const auto done = request.parse())
    return *done;
  if (name.empty())
    return ctx.fail("Missing require '-name' flag");
  json::object body{{"Name", name}, {"Description", description}};
  if (auto applied = links.apply_to(body, request); !applied)
    return failed_request(ctx, "Error", applied.error());
  return request.send("PUT", "/v1/acl/role", json::serialize(body), "Failed to create new role",
                      show_role);
}

int update_role(command_context& ctx) {
  acl_request request(ctx);
  links_given links;
  std::string id;
  std::string name;
  std::optional<std::string> description;
  bool no_merge = false;
  ctx.flags.add("id", &id, "ID of the role, or a unique prefix. Required to rename it.")
      .add("name", &name, "Name of the role.")
      .add("description", &description, "Human-readable description.")
      .add("no-merge", &no_merge,
           "Replace the description and all links instead of merging with the current ones.");
  request.add_meta();
  links.add_flags(ctx.flags, false);
  links.appended.templates.add_flags(ctx.flags, "append-");
  links.replacing.add_flags(ctx.flags, "replace-");
  if (const auto done = request.parse())
    return *done;
  if (id.empty() && name.empty())
    return ctx.fail("Cannot update a role without specifying the -id or -name parameter");
  const auto which = request.id_of(role_kind, id, name);
  if (!which)
    return failed_request(ctx, "Error determining role ID", which.error());
  const auto path = "/v1/acl/role/" + escape(*which, false);
  auto present = request.present(path);
  if (!present)
    return failed_request(ctx, "Error when retrieving current role", present.error());
  auto& body = *present;
  if (no_merge)
    clear_links(body);
  if (!name.empty())
    body["Name"] = name;
  if (description || no_merge)
    body["Description"] = description.value_or("");
  if (auto applied = links.apply_to(body, request); !applied)
    return failed_request(ctx, "Error", applied.error());
  return request.send("PUT", path, json::serialize(body), "Error updating role", show_role);
}

// By id or by name.
template <bool is_policy>
int read_named(command_context& ctx) {
  constexpr const char* kind = is_policy ? "policy" : "role";
  acl_request request(ctx);
  request.add_meta();
  std::string id;
  std::string name;
  ctx.flags.add("id", &id, "Select by ID or unique ID prefix.")
      .add("name", &name, "Select by name.");
  if (const auto done = request.parse())
    return *done;
  if (id.empty() && name.empty())
    return ctx.fail("Must specify either the -id or -name parameters");
  auto which = "name/" + escape(name, true);
  if (!id.empty()) {
    const auto full = request.id_of(is_policy ? policy_kind : role_kind, id);
    if (!full)
      return failed_request(ctx, fmt::format("Error determining {} ID", kind), full.error());
    which = escape(*full, false);
  }
  return request.send("GET", fmt::format("/v1/acl/{}/{}", kind, which), {},
                      fmt::format("Error reading {}", kind), is_policy ? show_policy : show_role);
}

template <bool is_policy>
int delete_named(command_context& ctx) {
  constexpr const char* kind = is_policy ? "policy" : "role";
  acl_request request(ctx, acl_request::format_unused);
  std::string id;
  std::string name;
  ctx.flags.add("id", &id, "Select by ID or unique ID prefix.")
      .add("name", &name, "Select by name.");
  if (const auto done = request.parse())
    return *done;
  if (id.empty() && name.empty())
    return ctx.fail("Must specify the -id or -name parameters");
  const auto which = request.id_of(is_policy ? policy_kind : role_kind, id, name);
  if (!which)
    return failed_request(ctx, fmt::format("Error determining {} ID", kind), which.error());
  const auto gone =
      ctx.client.expect("DELETE", fmt::format("/v1/acl/{}/{}", kind, escape(*which, false)));
  if (!gone)
    return failed_request(ctx, fmt::format("Error deleting {} \"{}\"", kind, *which), gone.error());
  ctx.out(fmt::format("{} \"{}\" deleted successfully\n", is_policy ? "Policy" : "Role", *which));
  return 0;
}

}  // namespace

std::vector<command> acl_commands() {
  return {
      {"acl policy create", "Create an ACL policy", syntax::strict("[options]"),
       "Creates a named set of ACL rules that tokens and roles can link to.",
       "$0 acl policy create -name=reader -rules='key_prefix \"\" { policy = \"read\" }'",
       create_policy},
      {"acl policy read", "Show an ACL policy", syntax::lenient("[options]"),
       "Shows a policy and its rules. Warnings about rules that are probably mistakes go to "
       "standard error.",
       "$0 acl policy read -name=reader", read_named<true>},
      {"acl policy list", "List ACL policies", syntax::lenient("[options]"),
       "Lists all policies without their rules. Warnings about rules that are probably mistakes go "
       "to standard error.",
       "$0 acl policy list", list_all<&all_policies, show_listed_policy>},
      {"acl policy update", "Update an ACL policy", syntax::strict("[options]"),
       "Updates a policy. Fields that are not specified keep their values.",
       "$0 acl policy update -name=reader -rules=@reader.hcl", update_policy},
      {"acl policy delete", "Delete an ACL policy", syntax::strict("[options]"),
       "Deletes a policy. Tokens and roles that link to it lose its permissions.",
       "$0 acl policy delete -name=reader", delete_named<true>},
      {"acl role create", "Create an ACL role", syntax::strict("[options]"),
       "Creates a named set of policies and identities that tokens can link to.",
       "$0 acl role create -name=web -policy-name=reader", create_role},
      {"acl role read", "Show an ACL role", syntax::lenient("[options]"),
       "Shows a role with its policies and identities.", "$0 acl role read -name=web",
       read_named<false>},
      {"acl role list", "List ACL roles", syntax::lenient("[options]"),
       "Lists all roles with their policies and identities.", "$0 acl role list",
       list_all<&all_roles, show_listed_role>},
      {"acl role update", "Update an ACL role", syntax::strict("[options]"),
       "Updates a role. The specified policies and identities are added to the current ones unless "
       "-no-merge is set.",
       "$0 acl role update -name=web -service-identity=web", update_role},
      {"acl role delete", "Delete an ACL role", syntax::strict("[options]"),
       "Deletes a role. Tokens that link to it lose its permissions.",
       "$0 acl role delete -name=web", delete_named<false>},
  };
}

}  // namespace troupe::gateway::cli
