#include "actors/acl/login.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include "actors/acl/identity.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/acl/own_templates.hpp"
#include "messages/acl/reasons.hpp"
#include "messages/auth/binding_rules.hpp"
#include "messages/auth/variables.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_writer.hpp"
#include "storage/acl/read_acl.hpp"

namespace troupe::actors::reads {

namespace m = messages;
using m::errc;
using m::failure;
using m::result;

namespace {

result<void> check_template_binding(const m::AclBindingRule& rule, const m::auth::binding& bound,
                                    const storage::read_transaction& txn) {
  if (m::auth::binds_own_template(rule)) {
    const auto policy = storage::find_acl_policy_named(txn, bound.name);
    if (!policy || !policy->is_template())
      return failure{errc::not_found, "the template " + m::go_quote(bound.name) +
                                          " does not exist, or has no ${name}"};
    return m::acl::own_template(policy->rules()).check_value(bound.variable);
  }
  if (!m::acl::is_built_in_template_name(bound.name))
    return failure{errc::failed,
                   "no such ACL templated policy with Name " + m::go_quote(bound.name)};
  if (bound.is_from_list && !m::acl::is_identity_name(bound.variable))
    return failure{errc::failed,
                   "the value " + m::go_quote(bound.variable) + " is not a valid name"};
  return {};
}

std::string missing_claims_text(const identified& found) {
  std::string text;
  if (const auto* config = std::get_if<m::auth::jwt_config>(&found.config)) {
    const auto add = [&](const m::auth::claim_mappings& mappings, const auto& present) {
      for (const auto& [claim, name] : mappings) {
        if (!present.contains(name))
          text += "; the provider has sent no claim " + m::go_quote(claim);
      }
    };
    add(config->values, found.who.value());
    add(config->lists, found.who.list());
  }
  return text;
}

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

std::string description_of(std::string text,
                           const google::protobuf::Map<std::string, std::string>& meta) {
  if (meta.empty())
    return text;
  text += ": ";
  m::json_writer out(text, false);
  out.begin_object();
  std::vector<std::string> names;
  for (const auto& [name, value] : meta)
    names.push_back(name);
  std::sort(names.begin(), names.end());
  for (const auto& name : names)
    out.key(name).text(meta.at(name));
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
  if (!found->auth_url.empty()) {
    outcome.set_auth_url(found->auth_url);
    return outcome;
  }
  auto& token = *outcome.mutable_token();
  m::AclBindingRulesQuery of_method;
  of_method.set_auth_method(method->name());
  m::AclBindingRules rules;
  storage::read_binding_rules(txn, of_method, rules);
  bool is_bound = false;
  std::string skipped;
  for (const auto& rule : rules.rules()) {
    for (const auto& bound : m::auth::bindings_of(rule, found->config, found->who)) {
      const auto usable = rule.bind_type() == "templated-policy"
                              ? check_template_binding(rule, bound, txn)
                              : result<void>();
      // A list may have any groups, and a template may be deleted like a role.
      if (usable)
        is_bound = grant_binding(rule, bound, datacenter, txn, token) || is_bound;
      else if (bound.is_from_list || usable.error().code == errc::not_found)
        skipped = "; " + usable.error().detail;
      else
        return failure{errc::failed, usable.error().detail + missing_claims_text(*found)};
    }
  }
  if (!is_bound)
    return failure{errc::forbidden,
                   login.has_oidc() ? "Permission denied: no binding rule of the auth method " +
                                          m::go_quote(method->name()) + " grants anything to " +
                                          found->person + missing_claims_text(*found) + skipped
                                    : "Permission denied",
                   messages::reasons::no_binding_rule};
  m::auth::variables names;
  names["auth_method_type"] = method->type();
  names["auth_method_name"] = method->name();
  token.set_name(
      *m::auth::interpolate(method->token_name_format(), names, m::auth::unknown_variable::omit) +
      "-" + std::to_string(login.now_ns()));
  token.set_description(login.has_oidc()
                            ? description_of(found->person + " via " + method->name(), found->meta)
                            : description_of("token created via login", login.meta()));
  token.set_person(found->person);
  token.set_auth_method(method->name());
  token.set_local(method->token_locality() != "global");
  token.set_expiration_ttl(method->max_token_ttl());
  return outcome;
}

}  // namespace troupe::actors::reads
