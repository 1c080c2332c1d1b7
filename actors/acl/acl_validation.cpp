#include "actors/acl/acl_validation.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "actors/acl/merge_identities.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/acl/own_templates.hpp"
#include "messages/auth/method_config.hpp"
#include "messages/filter/expression.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/limit_reached.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::actors::router {

namespace acl = messages::acl;
using messages::errc;
using messages::failure;
using messages::result;
using namespace std::chrono_literals;
using std::chrono::nanoseconds;

namespace {

constexpr nanoseconds ttl_min = 1min;
// Keeps an expiration time within 64 bits of nanoseconds.
constexpr nanoseconds ttl_max = 100 * 366 * 24h;
constexpr std::size_t policy_name_bytes_max = 128;
constexpr std::size_t role_name_bytes_max = 256;
// About 10,000 rules. Agents compile a token's policies on an I/O thread.
constexpr std::size_t policy_rules_bytes_max = std::size_t{512} * 1024;
constexpr int acl_identities_max = 2048;  // each is a small policy
constexpr int acl_links_max = 256;

failure acl_refusal(std::string why) {
  return {errc::failed, std::move(why)};
}

bool is_letter(char c) {
  return messages::is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' ||
         c == '_';
}

// One slash may stand in it, but not first.
bool is_policy_name(std::string_view name) {
  if (name.size() > policy_name_bytes_max || name.starts_with('/') ||
      std::count(name.begin(), name.end(), '/') > 1)
    return false;
  return std::all_of(name.begin(), name.end(), [](char c) { return is_letter(c) || c == '/'; });
}

result<void> check_identity_name(std::string_view kind, const std::string& name) {
  if (acl::is_identity_name(name))
    return {};
  return acl_refusal(
      std::string(kind) + " identity \"" + name +
      "\" has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are "
      "allowed");
}

result<void> check_link_count(int links, const std::string& holder, const std::string& linked) {
  if (links <= acl_links_max)
    return {};
  messages::limit_reached<"acl_links_max">();
  return failure{errc::too_large, "A " + holder + " can have at most " +
                                      std::to_string(acl_links_max) + " " + linked};
}

// Of a token or a role, which `where` names.
template <class Holder>
result<void> settle_identities(Holder& holder, const std::string& where) {
  merge_identities(holder);
  if (holder.service_identities_size() + holder.node_identities_size() +
          holder.templated_policies_size() >
      acl_identities_max) {
    messages::limit_reached<"acl_identities_max">();
    return failure{errc::too_large, "A " + where + " can have at most " +
                                        std::to_string(acl_identities_max) +
                                        " identities and templated policies"};
  }
  for (const auto& each : holder.service_identities()) {
    if (each.service_name().empty())
      return acl_refusal("Service identity is missing the service name field on this " + where);
    if (auto named = check_identity_name("Service", each.service_name()); !named)
      return named;
  }
  for (const auto& each : holder.node_identities()) {
    if (each.node_name().empty())
      return acl_refusal("Node identity is missing the node name field on this " + where);
    if (each.datacenter().empty())
      return acl_refusal("Node identity is missing the datacenter field on this " + where);
    if (auto named = check_identity_name("Node", each.node_name()); !named)
      return named;
  }
  int own_templates = 0;
  for (auto& each : *holder.mutable_templated_policies()) {
    each.clear_policy_id();
    if (each.template_name().empty())
      return acl_refusal("templated policy is missing the template name field on this " + where);
    if (!acl::is_built_in_template_name(each.template_name())) {
      ++own_templates;
      continue;
    }
    const auto* found = acl::find_template(each.template_name());
    if (found == nullptr)
      return acl_refusal("no such ACL templated policy with Name \"" + each.template_name() + "\"");
    if (found->wants_name && !acl::is_identity_name(each.template_variables().name()))
      return acl_refusal("templated policy \"" + each.template_name() +
                         "\" requires a name in its template variables");
  }
  return check_link_count(holder.policies_size() + own_templates, where, "policies");
}

result<void> settle_expiration(messages::AclToken& token, std::int64_t now_ns) {
  if (token.expiration_ttl() != 0 && token.expiration_time() != 0)
    return acl_refusal("Token Expiration TTL and Expiration Time cannot both be set");
  if (token.expiration_ttl() < 0)
    return acl_refusal("Token Expiration TTL '" +
                       messages::to_go_duration(nanoseconds(token.expiration_ttl())) +
                       "' should be > 0");
  if (token.expiration_ttl() == 0 && token.expiration_time() == 0)
    return {};
  const nanoseconds left(token.expiration_ttl() != 0
                             ? token.expiration_ttl()
                             : std::max<std::int64_t>(token.expiration_time(), 0) - now_ns);
  if (left >= ttl_min && left <= ttl_max) {
    token.set_expiration_time(now_ns + left.count());
    token.clear_expiration_ttl();
    return {};
  }
  const auto bound = left < ttl_min ? ttl_min : ttl_max;
  return acl_refusal("ExpirationTime cannot be " + std::string(left < ttl_min ? "less" : "more") +
                     " than " + messages::to_go_duration(bound) + " in the future (was " +
                     messages::to_go_duration(left) + ")");
}

result<void> settle_token(messages::AclTokenSet& set, const std::function<std::string()>& new_id,
                          std::int64_t now_ns) {
  auto& token = *set.mutable_token();
  if (set.create() && !token.auth_method().empty() && !set.by_login())
    return acl_refusal("AuthMethod field is disallowed outside of login");
  if (!set.by_login())
    token.clear_person();
  if (auto good = check_link_count(token.policies_size() + token.roles_size(), "token",
                                   "policies and roles");
      !good)
    return good;
  if (auto good = settle_identities(token, "token"); !good)
    return good;
  if (!set.create()) {
    if (token.expiration_ttl() != 0)
      return acl_refusal("Cannot change expiration time of " + token.accessor_id());
    return {};
  }
  if (token.accessor_id().empty())
    token.set_accessor_id(new_id());
  if (token.secret_id().empty())
    token.set_secret_id(new_id());
  if (!messages::is_uuid(token.accessor_id()))
    return acl_refusal("Invalid Token: AccessorID - not a valid UUID");
  const bool is_anonymous =
      token.accessor_id() == acl::anonymous_accessor && token.secret_id() == acl::anonymous_secret;
  if (!messages::is_uuid(token.secret_id()) && !is_anonymous)
    return acl_refusal("Invalid Token: SecretID - not a valid UUID");
  token.set_create_time(now_ns);
  return settle_expiration(token, now_ns);
}

result<void> settle_policy(messages::AclPolicySet& set,
                           const std::function<std::string()>& new_id) {
  auto& policy = *set.mutable_policy();
  if (policy.name().empty())
    return acl_refusal("Invalid Policy: no Name is set");
  if (policy.name().size() > policy_name_bytes_max)
    messages::limit_reached<"policy_name_bytes_max">();
  if (!is_policy_name(policy.name()))
    return acl_refusal(
        "Invalid Policy: invalid Name. Only alphanumeric characters, a single '/', '-' and '_' are "
        "allowed");
  if (policy.rules().size() > policy_rules_bytes_max) {
    messages::limit_reached<"policy_rules_bytes_max">();
    return failure{errc::too_large, "Invalid Policy: Rules exceed " +
                                        std::to_string(policy_rules_bytes_max) +
                                        " bytes; use prefix rules, or split the policy"};
  }
  const auto rules = acl::parse_rules(policy.rules());
  if (!rules)
    return acl_refusal("Failed to parse ACL rules: " + rules.error().detail);
  policy.set_is_template(acl::uses_variable(policy.rules(), *rules));
  if (policy.is_template()) {
    if (acl::is_built_in_template_name(policy.name()))
      return acl_refusal("Invalid Policy: a template's Name must not begin with builtin/");
    if (const auto valid = acl::check_template(*rules); !valid)
      return acl_refusal("Invalid Policy: " + valid.error().detail);
  }
  if (set.create() && policy.id().empty())
    policy.set_id(new_id());
  return {};
}

result<void> settle_role(messages::AclRoleSet& set, const std::function<std::string()>& new_id) {
  auto& role = *set.mutable_role();
  if (role.name().empty())
    return acl_refusal("Invalid Role: no Name is set");
  if (role.name().size() > role_name_bytes_max)
    messages::limit_reached<"role_name_bytes_max">();
  if (role.name().size() > role_name_bytes_max ||
      !std::all_of(role.name().begin(), role.name().end(), is_letter))
    return acl_refusal(
        "Invalid Role: invalid Name. Only alphanumeric characters, '-' and '_' are allowed");
  if (set.create() && role.id().empty())
    role.set_id(new_id());
  if (auto good = check_link_count(role.policies_size(), "role", "policies"); !good)
    return good;
  return settle_identities(role, "role");
}

result<void> settle_auth_method(messages::AclAuthMethod& method) {
  const std::string wrong = "Invalid Auth Method: ";
  if (method.name().empty())
    return acl_refusal(wrong + "no Name is set");
  if (method.type() == "aws-iam")
    return acl_refusal(wrong + "Type \"aws-iam\" is not available in this version");
  if (method.type() != "jwt" && method.type() != "kubernetes" && method.type() != "oidc")
    return acl_refusal(wrong + "Type should be one of: [aws-iam jwt kubernetes oidc]");
  if (method.type() != "oidc")
    method.clear_state_key();
  if (const auto config = messages::auth::decode_new_config(method.type(), method.config());
      !config)
    return acl_refusal(wrong + config.error().detail);
  const auto& locality = method.token_locality();
  if (!locality.empty() && locality != "local" && locality != "global")
    return acl_refusal(wrong + "TokenLocality should be one of 'local' or 'global'");
  if (method.token_name_format().empty())
    method.set_token_name_format("${auth_method_type}-${auth_method_name}");
  const nanoseconds ttl(method.max_token_ttl());
  if (ttl == 0ns && method.type() == "oidc")
    return acl_refusal(wrong +
                       "the type oidc requires MaxTokenTTL, or a person's tokens would outlast "
                       "their account");
  if (ttl != 0ns && (ttl < ttl_min || ttl > ttl_max))
    return acl_refusal(wrong + "MaxTokenTTL must be between " + messages::to_go_duration(ttl_min) +
                       " and " + messages::to_go_duration(ttl_max));
  return {};
}

result<void> settle_binding_rule(messages::AclBindingRuleSet& set,
                                 const std::function<std::string()>& new_id) {
  auto& rule = *set.mutable_rule();
  const std::string wrong = "Invalid Binding Rule: ";
  if (set.create() && rule.auth_method().empty())
    return acl_refusal(wrong + "no AuthMethod is set");
  if (rule.bind_name().empty())
    return acl_refusal(wrong + "no BindName is set");
  constexpr std::string_view kinds[] = {"service", "node", "role", "policy", "templated-policy"};
  if (std::find(std::begin(kinds), std::end(kinds), rule.bind_type()) == std::end(kinds))
    return acl_refusal(wrong + "invalid BindName or BindVars: invalid Binding Rule: unknown " +
                       "BindType \"" + rule.bind_type() + "\"");
  const auto selector =
      messages::filter::expression::compile(rule.selector(), *messages::AclIdentity::descriptor());
  if (!selector) {
    std::string_view why = selector.error().detail;
    why.remove_prefix(std::min(why.find(": ") + 2, why.size()));
    return acl_refusal("invalid Binding Rule: Selector is invalid: " + std::string(why));
  }
  if (set.create())
    rule.set_id(new_id());
  return {};
}

result<void> settle_bootstrap(messages::AclBootstrap& command,
                              const std::function<std::string()>& new_id, std::int64_t now_ns) {
  auto& token = *command.mutable_token();
  if (token.secret_id().empty())
    token.set_secret_id(new_id());
  if (!command.as_configured() && token.secret_id().size() != messages::uuid_characters)
    return acl_refusal("uuid string is wrong length");
  if (!command.as_configured() && !messages::is_uuid(token.secret_id()))
    return acl_refusal("invalid uuid");
  token.set_accessor_id(new_id());
  token.set_description(command.as_configured() ? "Initial Management Token"
                                                : "Bootstrap Token (Global Management)");
  token.set_create_time(now_ns);
  return {};
}

}  // namespace

result<void> settle_acl(messages::AclWrite& write, const std::function<std::string()>& new_id,
                        std::int64_t now_ns) {
  switch (write.kind_case()) {
    case messages::AclWrite::kBootstrap:
      return settle_bootstrap(*write.mutable_bootstrap(), new_id, now_ns);
    case messages::AclWrite::kTokenSet:
      return settle_token(*write.mutable_token_set(), new_id, now_ns);
    case messages::AclWrite::kPolicySet:
      return settle_policy(*write.mutable_policy_set(), new_id);
    case messages::AclWrite::kRoleSet:
      return settle_role(*write.mutable_role_set(), new_id);
    case messages::AclWrite::kAuthMethodSet:
      if (new_id)
        write.mutable_auth_method_set()->mutable_method()->set_state_key(new_id() + new_id());
      return keeps_stored_type(write.auth_method_set())
                 ? result<void>()
                 : settle_auth_method(*write.mutable_auth_method_set()->mutable_method());
    case messages::AclWrite::kBindingRuleSet:
      return settle_binding_rule(*write.mutable_binding_rule_set(), new_id);
    default:
      return {};
  }
}

}  // namespace troupe::actors::router
