#include "messages/acl/built_in.hpp"

#include <algorithm>
#include <array>

#include "messages/text/ascii.hpp"

namespace troupe::messages::acl {

namespace {

constexpr std::string_view name_place = "{{.Name}}";
constexpr std::size_t identity_name_bytes_max = 256;

constexpr std::array<policy_template, 6> all_templates = {{
    {"builtin/api-gateway", "Gives the token or role permissions for a Consul api gateway",
     "mesh = \"read\"\nnode_prefix \"\" {\n\tpolicy = \"read\"\n}\nservice_prefix \"\" {\n\tpolicy "
     "= \"read\"\n}\nservice \"{{.Name}}\" {\n\tpolicy = \"write\"\n}",
     true},
    {"builtin/dns",
     "Gives the token or role permissions for the Consul DNS to query services in the network.",
     "\nnode_prefix \"\" {\n\tpolicy = \"read\"\n}\nservice_prefix \"\" {\n\tpolicy = "
     "\"read\"\n}\nquery_prefix \"\" {\n\tpolicy = \"read\"\n}",
     false},
    {"builtin/node",
     "Gives the token or role permissions for a register an agent/node into the catalog. A node is "
     "typically a consul agent but can also be a physical server, cloud instance or a container.",
     "\nnode \"{{.Name}}\" {\n\tpolicy = \"write\"\n}\nservice_prefix \"\" {\n\tpolicy = "
     "\"read\"\n}",
     true},
    {"builtin/nomad-client",
     "Gives the token or role permissions required for integration with a nomad client.",
     "agent_prefix \"\" {\n  policy = \"read\"\n}\nnode_prefix \"\" {\n  policy = "
     "\"read\"\n}\nservice_prefix \"\" {\n  policy = \"write\"\n}\nkey_prefix \"\" {\n  policy = "
     "\"read\"\n}",
     false},
    {"builtin/nomad-server",
     "Gives the token or role permissions required for integration with a nomad server.",
     "\nacl = \"write\"\nagent_prefix \"\" {\n  policy = \"read\"\n}\nnode_prefix \"\" {\n  policy "
     "= \"read\"\n}\nservice_prefix \"\" {\n  policy = \"write\"\n}",
     false},
    {"builtin/service",
     "Gives the token or role permissions to register a service and discover services in the "
     "Consul catalog. It also gives the specified service's sidecar proxy the permission to "
     "discover and route traffic to other services.",
     "\nservice \"{{.Name}}\" {\n\tpolicy = \"write\"\n}\nservice \"{{.Name}}-sidecar-proxy\" "
     "{\n\tpolicy = \"write\"\n}\nservice_prefix \"\" {\n\tpolicy = \"read\"\n}\nnode_prefix \"\" "
     "{\n\tpolicy = \"read\"\n}",
     true},
}};

// The rules of both built-in policies differ in one word.
std::string rules_for_all(std::string_view level) {
  std::string text;
  const auto plain = [&](std::string_view name) {
    text.append("\n").append(name).append(" = \"").append(level).append("\"");
  };
  const auto named = [&](std::string_view name, bool has_intentions = false) {
    text.append("\n").append(name).append("_prefix \"\" {\n\tpolicy = \"").append(level);
    if (has_intentions)
      text.append("\"\n\tintentions = \"").append(level);
    text.append("\"\n}");
  };
  plain("acl");
  named("agent");
  named("event");
  named("key");
  plain("keyring");
  named("node");
  plain("operator");
  plain("mesh");
  plain("peering");
  named("query");
  named("service", true);
  named("session");
  return text;
}

AclPolicy made(std::string_view id, std::string_view name, std::string_view level,
               std::string_view grants) {
  AclPolicy policy;
  policy.set_id(std::string(id));
  policy.set_name(std::string(name));
  policy.set_description("A built-in policy that grants " + std::string(grants) +
                         " access to all Consul features");
  policy.set_rules(rules_for_all(level));
  return policy;
}

}  // namespace

AclPolicy management_policy() {
  return made(management_policy_id, "global-management", "write", "read and write");
}

AclPolicy reading_policy() {
  return made(reading_policy_id, "builtin/global-read-only", "read", "read-only");
}

AclToken anonymous_token() {
  AclToken token;
  token.set_accessor_id(std::string(anonymous_accessor));
  token.set_secret_id(std::string(anonymous_secret));
  token.set_description("Anonymous Token");
  return token;
}

std::span<const policy_template> templates() {
  return all_templates;
}

const policy_template* find_template(std::string_view name) {
  const auto found = std::find_if(all_templates.begin(), all_templates.end(),
                                  [&](const auto& each) { return each.name == name; });
  return found == all_templates.end() ? nullptr : &*found;
}

std::string rules_of(const policy_template& from, std::string_view name) {
  std::string text;
  auto rest = from.text;
  for (auto at = rest.find(name_place); at != std::string_view::npos; at = rest.find(name_place)) {
    text.append(rest.substr(0, at)).append(name);
    rest.remove_prefix(at + name_place.size());
  }
  return text.append(rest);
}

bool is_identity_name(std::string_view name) {
  const auto is_inner = [](char c) {
    return is_digit(c) || (c >= 'a' && c <= 'z') || c == '-' || c == '_';
  };
  const auto is_outer = [&](char c) { return is_inner(c) && c != '-' && c != '_'; };
  return !name.empty() && name.size() <= identity_name_bytes_max && is_outer(name.front()) &&
         is_outer(name.back()) && std::all_of(name.begin(), name.end(), is_inner);
}

}  // namespace troupe::messages::acl
