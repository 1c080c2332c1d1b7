#include "gateway/cli/commands/acl_format.hpp"

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/acl/rules.hpp"
#include "messages/text/base64.hpp"
#include "messages/text/hex.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

constexpr std::size_t token_column = 18;
constexpr std::size_t policy_column = 14;
constexpr std::size_t method_column = 15;

std::string line(std::string_view name, std::string_view value, std::size_t column) {
  return fmt::format("{:<{}}{}\n", fmt::format("{}: ", name), column, value);
}

// A field whose name ends with "?" is left out if it is empty.
std::string field_lines(const json::object& row, std::initializer_list<std::string_view> names,
                        std::size_t column = policy_column) {
  std::string out;
  for (const auto each : names) {
    const auto name = each.substr(0, each.find('?'));
    if (const auto value = text_at(row, name); !value.empty() || name == each)
      out += line(name, value, column);
  }
  return out;
}

std::string meta_lines(const json::object& row, std::size_t column = policy_column) {
  if (!row.contains("CreateIndex"))
    return {};
  const auto hash = messages::decode_base64(text_at(row, "Hash"));
  return (hash && !hash->empty() ? line("Hash", messages::to_hex(*hash), column) : "") +
         line("Create Index", number_at(row, "CreateIndex"), column) +
         line("Modify Index", number_at(row, "ModifyIndex"), column);
}

// A title with its indented body; nothing if the body is empty.
std::string titled_block(std::string_view title, std::string_view body,
                         std::string_view indent = "\t") {
  if (body.empty())
    return {};
  std::string out = fmt::format("{}\n", title);
  while (!body.empty()) {
    const auto text = body.substr(0, body.find('\n'));
    if (!text.empty())
      out += fmt::format("{}{}\n", indent, text);
    body.remove_prefix(std::min(text.size() + 1, body.size()));
  }
  return out;
}

constexpr std::string_view link_indent = "   ";

std::string links(const json::object& row, const std::string& field) {
  std::string out;
  for (const auto& each : objects_in(row, field))
    out += fmt::format("{} - {}\n", text_at(each, "ID"), text_at(each, "Name"));
  return titled_block(field + ":", out, link_indent);
}

std::string datacenter_scope(const json::object& row) {
  if (row.contains("Datacenter"))
    return "Datacenter: " + text_at(row, "Datacenter");
  const auto all = strings_in(row, "Datacenters");
  return all.empty() ? "Datacenters: all" : fmt::format("Datacenters: {}", fmt::join(all, ", "));
}

std::string identities(const json::object& row, bool with_rules = false) {
  const std::string_view indent = with_rules ? "\t" : link_indent;
  const auto entry = [&](const json::object& link, const std::string& title,
                         const std::string& from, const std::string& name) {
    std::string details = name.empty() || name == title ? "" : "Name: " + name + "\n";
    if (const auto* known = messages::acl::find_template(from); with_rules && known != nullptr)
      details += titled_block("Rules:", messages::acl::rules_of(*known, name));
    const auto heading = fmt::format("{} ({})", title, datacenter_scope(link));
    return details.empty() ? heading + "\n" : titled_block(heading, details, indent);
  };
  const auto entries = [&](const char* field, const char* key, const char* from) {
    std::string out;
    for (const auto& each : objects_in(row, field))
      out += entry(each, text_at(each, key), from, text_at(each, key));
    return out;
  };
  std::string templated;
  for (const auto& each : objects_in(row, "TemplatedPolicies")) {
    const auto from = text_at(each, "TemplateName");
    templated += entry(each, from, from, text_at(object_at(each, "TemplateVariables"), "Name"));
  }
  return titled_block("Service Identities:",
                      entries("ServiceIdentities", "ServiceName", "builtin/service"), indent) +
         titled_block("Templated Policies:", templated, indent) +
         titled_block("Node Identities:", entries("NodeIdentities", "NodeName", "builtin/node"),
                      indent);
}

std::string id_and_description(const json::object& row) {
  return fmt::format("ID: {}\nDescription: {}\n", text_at(row, "ID"), text_at(row, "Description"));
}

// `holder` is a token or role; `policies` has every policy that it may link to.
std::string expanded_links(const json::object& holder, const std::vector<json::object>& policies) {
  std::string out;
  for (const auto& link : objects_in(holder, "Policies")) {
    for (const auto& policy : policies) {
      if (text_at(policy, "ID") == text_at(link, "ID"))
        out += titled_block("Policy Name: " + text_at(policy, "Name"),
                            id_and_description(policy) + datacenter_scope(policy) + "\n" +
                                titled_block("Rules:", text_at(policy, "Rules")));
    }
  }
  return titled_block("Policies:", out) + identities(holder, true);
}

std::string token_fields(const json::object& token) {
  auto out = field_lines(token, {"Name?", "AccessorID", "SecretID", "Description"}, token_column);
  out += line("Local", bool_at(token, "Local") ? "true" : "false", token_column);
  if (const auto method = text_at(token, "AuthMethod"); !method.empty())
    out += line("Auth Method", method, token_column);
  out += line("Create Time", text_at(token, "CreateTime"), token_column);
  if (const auto end = text_at(token, "ExpirationTime"); !end.empty())
    out += line("Expiration Time", end, token_column);
  return out + meta_lines(token, token_column);
}

std::string policy_details(const json::object& policy) {
  const auto datacenters = fmt::format("{}", fmt::join(strings_in(policy, "Datacenters"), ", "));
  return field_lines(policy, {"Description"}) + line("Datacenters", datacenters, policy_column) +
         meta_lines(policy);
}

std::string role_details(const json::object& role) {
  return field_lines(role, {"Description"}) + meta_lines(role) + links(role, "Policies") +
         identities(role);
}

std::string binding_rule_details(const json::object& rule) {
  const auto variables = object_at(rule, "BindVars");
  return field_lines(rule, {"AuthMethod", "Description", "BindType", "BindName", "Selector"}) +
         (variables.empty() ? "" : line("BindVars", json::serialize(variables), policy_column)) +
         meta_lines(rule);
}

std::string list_entry(const json::object& row, std::string_view title, const std::string& body) {
  return titled_block(text_at(row, title) + ":", body, link_indent);
}

}  // namespace

std::string show_token(const json::object& token) {
  return token_fields(token) + links(token, "Policies") + links(token, "Roles") + identities(token);
}

std::string show_expanded_token(const json::object& token) {
  const auto policies = objects_in(token, "ExpandedPolicies");
  std::string roles;
  for (const auto& role : objects_in(token, "ExpandedRoles"))
    roles += titled_block("Role Name: " + text_at(role, "Name"),
                          id_and_description(role) + expanded_links(role, policies));
  return token_fields(token) + expanded_links(token, policies) + titled_block("Roles:", roles) +
         fmt::format("\nResolved By Agent: \"{}\"\nDefault Policy: {}\nDown Policy: {}\n",
                     text_at(token, "ResolvedByAgent"), text_at(token, "AgentACLDefaultPolicy"),
                     text_at(token, "AgentACLDownPolicy"));
}

std::string show_listed_token(const json::object& token) {
  return show_token(token) + "\n";
}

std::string show_policy(const json::object& policy) {
  return field_lines(policy, {"ID", "Name"}) + policy_details(policy) +
         fmt::format("Rules:\n{}\n", text_at(policy, "Rules"));
}

std::string show_listed_policy(const json::object& policy) {
  return list_entry(policy, "Name", field_lines(policy, {"ID"}) + policy_details(policy));
}

std::string show_role(const json::object& role) {
  return field_lines(role, {"ID", "Name"}) + role_details(role);
}

std::string show_listed_role(const json::object& role) {
  return list_entry(role, "Name", field_lines(role, {"ID"}) + role_details(role));
}

std::string show_auth_method(const json::object& method) {
  return field_lines(method,
                     {"Name", "Type", "DisplayName?", "Description", "MaxTokenTTL?",
                      "TokenLocality?", "TokenNameFormat?"},
                     method_column) +
         meta_lines(method, method_column) +
         fmt::format("Config:\n{}\n",
                     indented_json(json::serialize(object_at(method, "Config")), "  "));
}

std::string show_listed_auth_method(const json::object& method) {
  return list_entry(
      method, "Name",
      field_lines(method, {"Type", "DisplayName?", "Description"}) + meta_lines(method));
}

std::string show_binding_rule(const json::object& rule) {
  return field_lines(rule, {"ID"}) + binding_rule_details(rule);
}

std::string show_listed_binding_rule(const json::object& rule) {
  return list_entry(rule, "ID", binding_rule_details(rule));
}

// A list has no rules, so there the agent supplies the warnings.
std::string show_rule_warnings(const json::object& row) {
  const auto warnings = row.contains("Rules")
                            ? messages::acl::parse_stored_rules(text_at(row, "Rules")).warnings
                            : strings_in(row, "Warnings");
  std::string out;
  for (const auto& each : warnings)
    out += fmt::format("Warning: policy \"{}\": {}\n", text_at(row, "Name"), each);
  return out;
}

}  // namespace troupe::gateway::cli
