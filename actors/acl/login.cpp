#include "actors/acl/login.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include "actors/acl/identity.hpp"
#include "messages/acl/reasons.hpp"
#include "messages/auth/binding_rules.hpp"
#include "messages/auth/variables.hpp"
#include "messages/error_reason.hpp"
#include "messages/json/json_writer.hpp"
#include "storage/acl/read_acl.hpp"

namespace troupe::actors::reads {

namespace m = messages;
using m::errc;
using m::failure;
using m::result;

namespace {

// Whether the rule gives the token anything.
bool grant_binding(const m::AclBindingRule& rule, const m::auth::binding& bound,
                   const std::string& datacenter, const storage::read_transaction& txn,
                   m::AclToken& token) {
  const auto& name = bound.name;
  if (rule.bind_type() == "service") {
    token.add_service_identities()->set_service_name(name);
  } else if (rule.bind_type() == "node") {
    auto& node = *token.add_node_identities();
    node.set_node_name(name);
    node.set_datacenter(datacenter);
  } else if (rule.bind_type() == "templated-policy") {
    auto& policy = *token.add_templated_policies();
    policy.set_template_name(name);
    policy.mutable_template_variables()->set_name(bound.variable);
  } else if (rule.bind_type() == "role") {
    if (!storage::find_acl_role_named(txn, name))
      return false;
    token.add_roles()->set_name(name);
  } else {
    if (!storage::find_acl_policy_named(txn, name))
      return false;
    token.add_policies()->set_name(name);
  }
  return true;
}

std::string description_of(const m::AclLogin& login) {
  std::string text = "token created via login";
  if (login.meta().empty())
    return text;
  text += ": ";
  m::json_writer out(text, false);
  out.begin_object();
  std::vector<std::string> names;
  for (const auto& [name, value] : login.meta())
    names.push_back(name);
  std::sort(names.begin(), names.end());
  for (const auto& name : names)
    out.key(name).text(login.meta().at(name));
  out.end_object();
  return text;
}

}  // namespace

result<m::AclLoggedIn> token_of_login(const storage::read_transaction& txn,
                                      const m::AclLogin& login, const std::string& datacenter) {
  const auto method = storage::find_auth_method(txn, login.auth_method());
  if (!method)
    return failure{errc::forbidden,
                   "ACL not found: auth method \"" + login.auth_method() + "\" not found",
                   messages::reasons::auth_method_not_found};
  auto found = identify(*method, login);
  if (!found)
    return found.error();
  m::AclLoggedIn outcome;
  if (found->to_ask) {
    *outcome.mutable_to_ask() = *std::move(found->to_ask);
    return outcome;
  }
  auto& token = *outcome.mutable_token();
  m::AclBindingRulesQuery of_method;
  of_method.set_auth_method(method->name());
  m::AclBindingRules rules;
  storage::read_binding_rules(txn, of_method, rules);
  bool is_bound = false;
  for (const auto& rule : rules.rules()) {
    if (const auto bound = m::auth::binding_of(rule, found->config, found->who))
      is_bound = grant_binding(rule, *bound, datacenter, txn, token) || is_bound;
  }
  if (!is_bound)
    return failure{errc::forbidden, "Permission denied", messages::reasons::no_binding_rule};
  m::auth::variables names;
  names["auth_method_type"] = method->type();
  names["auth_method_name"] = method->name();
  token.set_name(
      *m::auth::interpolate(method->token_name_format(), names, m::auth::unknown_variable::omit) +
      "-" + std::to_string(login.now_ns()));
  token.set_description(description_of(login));
  token.set_auth_method(method->name());
  token.set_local(method->token_locality() != "global");
  token.set_expiration_ttl(method->max_token_ttl());
  return outcome;
}

}  // namespace troupe::actors::reads
