#include "storage/acl/read_acl.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "messages/acl/built_in.hpp"
#include "messages/acl/own_templates.hpp"
#include "messages/text/ascii.hpp"
#include "storage/acl/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

namespace acl = messages::acl;
using google::protobuf::RepeatedPtrField;
using messages::AclLink;
using messages::AclPolicy;
using messages::AclRole;
using messages::AclToken;

namespace {

using links = RepeatedPtrField<AclLink>;

template <class Table>
void name_links(const transaction& txn, links& all) {
  links found;
  for (auto& link : all) {
    const auto target = txn.get<Table>(Table::key(link.id()));
    if (!target)
      continue;
    auto& kept = *found.Add();
    kept.set_id(target->id());
    kept.set_name(target->name());
  }
  all.Swap(&found);
}

template <class Holder>
void name_templates(const transaction& txn, Holder& holder) {
  for (auto all = std::exchange(*holder.mutable_templated_policies(), {}); auto& link : all) {
    if (!link.policy_id().empty()) {
      const auto policy = find_acl_policy(txn, link.policy_id());
      if (!policy)
        continue;
      link.set_template_name(policy->name());
    }
    *holder.add_templated_policies() = std::move(link);
  }
}

std::optional<AclRole> named(const transaction& txn, std::optional<AclRole> role) {
  if (role) {
    name_links<acl_policy_table>(txn, *role->mutable_policies());
    name_templates(txn, *role);
  }
  return role;
}

std::optional<AclToken> named(const transaction& txn, std::optional<AclToken> token) {
  if (token) {
    name_links<acl_policy_table>(txn, *token->mutable_policies());
    name_links<acl_role_table>(txn, *token->mutable_roles());
    name_templates(txn, *token);
  }
  return token;
}

bool has_link(const links& all, std::string_view id) {
  return id.empty() || std::any_of(all.begin(), all.end(), [&](const AclLink& link) {
           return messages::folded(link.id()) == messages::folded(id);
         });
}

template <class Holder>
bool links_policy(const Holder& holder, std::string_view id) {
  return has_link(holder.policies(), id) ||
         std::ranges::any_of(holder.templated_policies(), [&](const auto& link) {
           return messages::folded(link.policy_id()) == messages::folded(id);
         });
}

template <class Names>
bool is_for(const Names& datacenters, std::string_view datacenter) {
  return datacenters.empty() || std::any_of(datacenters.begin(), datacenters.end(), [&](auto& one) {
           return messages::folded(one) == datacenter;
         });
}

void add_template(std::string_view name, std::string_view of, messages::AclRights& out) {
  const auto* found = acl::find_template(name);
  if (found == nullptr)
    return;
  auto& source = *out.add_sources();
  source.set_policy(std::string(name) + (of.empty() ? "" : " of " + std::string(of)));
  source.set_rules(acl::rules_of(*found, of));
}

// Of a token or role: both may stand for services and nodes.
template <class Holder>
void add_identities(const Holder& holder, std::string_view datacenter, messages::AclRights& out) {
  for (const auto& each : holder.service_identities()) {
    if (is_for(each.datacenters(), datacenter))
      add_template("builtin/service", each.service_name(), out);
  }
  for (const auto& each : holder.node_identities()) {
    if (messages::folded(each.datacenter()) == datacenter)
      add_template("builtin/node", each.node_name(), out);
  }
  for (const auto& each : holder.templated_policies()) {
    if (each.policy_id().empty() && is_for(each.datacenters(), datacenter))
      add_template(each.template_name(), each.template_variables().name(), out);
  }
}

// The values with which a token and its roles link each policy, by its ID. A plain link has the
// empty value, and a link for another datacenter has none.
using linked_values = std::map<std::string, std::set<std::string>>;

template <class Holder>
void add_linked_values(const Holder& holder, std::string_view datacenter, linked_values& out) {
  for (const auto& link : holder.policies())
    out[link.id()].emplace();
  for (const auto& link : holder.templated_policies()) {
    auto& values = out[link.policy_id()];
    if (is_for(link.datacenters(), datacenter))
      values.insert(link.template_variables().name());
  }
}

// False: the token is refused, and `out` has nothing else.
bool add_own_template(const AclPolicy& policy, const std::set<std::string>& values,
                      messages::AclRights& out) {
  const acl::own_template from(policy.rules());
  for (const auto& value : values) {
    const auto rules = from.expand(value);
    if (!rules)
      out.clear_sources();
    auto& source = *out.add_sources();
    source.set_policy(policy.name() + (rules
                                           ? " of " + value
                                           : ", a template that is linked without a valid value"));
    source.set_rules(rules ? *rules : acl::rules_that_deny_all());
    if (!rules)
      return false;
  }
  return true;
}

}  // namespace

std::optional<AclPolicy> find_acl_policy(const transaction& txn, std::string_view id) {
  return txn.get<acl_policy_table>(acl_policy_table::key(id));
}

std::optional<AclPolicy> find_acl_policy_named(const transaction& txn, std::string_view name) {
  const auto id = txn.get<acl_policy_by_name_table>(acl_policy_by_name_table::key(name));
  return id ? find_acl_policy(txn, *id) : std::nullopt;
}

std::optional<AclRole> find_acl_role(const transaction& txn, std::string_view id) {
  return named(txn, txn.get<acl_role_table>(acl_role_table::key(id)));
}

std::optional<AclRole> find_acl_role_named(const transaction& txn, std::string_view name) {
  const auto id = txn.get<acl_role_by_name_table>(acl_role_by_name_table::key(name));
  return id ? find_acl_role(txn, *id) : std::nullopt;
}

std::optional<AclToken> find_acl_token(const transaction& txn, std::string_view accessor) {
  return named(txn, txn.get<acl_token_table>(acl_token_table::key(accessor)));
}

std::optional<AclToken> find_acl_token_by_secret(const transaction& txn, std::string_view secret) {
  if (secret.empty())
    return std::nullopt;
  const auto accessor = txn.get<acl_token_by_secret_table>(acl_token_by_secret_table::key(secret));
  return accessor ? find_acl_token(txn, *accessor) : std::nullopt;
}

std::uint64_t read_acl_policies(const read_transaction& txn, messages::AclPolicies& out) {
  for (auto rows = txn.scan<acl_policy_table>(); rows.next();)
    *out.add_policies() = rows.value();
  return largest_index(txn, {index_names::acl_policies});
}

std::uint64_t read_acl_roles(const read_transaction& txn, const messages::AclRolesQuery& wanted,
                             messages::AclRoles& out) {
  for (auto rows = txn.scan<acl_role_table>(); rows.next();) {
    auto role = rows.value();
    if (links_policy(role, wanted.policy()))
      *out.add_roles() = *named(txn, std::move(role));
  }
  // The links show the current names of their targets.
  return largest_index(txn, {index_names::acl_roles, index_names::acl_policies});
}

std::uint64_t read_acl_tokens(const read_transaction& txn, const messages::AclTokensQuery& wanted,
                              messages::AclTokens& out) {
  const auto stands_for = [&](const AclToken& token) {
    const auto& name = wanted.service_name();
    const auto is_identity = [&](const auto& each) { return each.service_name() == name; };
    const auto is_template = [&](const auto& each) {
      return each.template_name() == "builtin/service" && each.template_variables().name() == name;
    };
    return name.empty() || std::ranges::any_of(token.service_identities(), is_identity) ||
           std::ranges::any_of(token.templated_policies(), is_template);
  };
  for (auto rows = txn.scan<acl_token_table>(); rows.next();) {
    auto token = rows.value();
    const bool by_method =
        wanted.auth_method().empty() || token.auth_method() == wanted.auth_method();
    if (by_method && stands_for(token) && links_policy(token, wanted.policy()) &&
        has_link(token.roles(), wanted.role()))
      *out.add_tokens() = *named(txn, std::move(token));
  }
  return largest_index(
      txn, {index_names::acl_tokens, index_names::acl_roles, index_names::acl_policies});
}

std::optional<messages::AclAuthMethod> find_auth_method(const transaction& txn,
                                                        std::string_view name) {
  return txn.get<acl_auth_method_table>(acl_auth_method_table::key(name));
}

std::uint64_t read_auth_methods(const read_transaction& txn,
                                const messages::AclAuthMethodsQuery& wanted,
                                messages::AclAuthMethods& out) {
  if (!wanted.name().empty()) {
    if (auto found = find_auth_method(txn, wanted.name()))
      *out.add_methods() = *std::move(found);
  } else {
    for (auto rows = txn.scan<acl_auth_method_table>(); rows.next();)
      *out.add_methods() = rows.value();
  }
  return largest_index(txn, {index_names::acl_auth_methods});
}

std::uint64_t read_binding_rules(const read_transaction& txn,
                                 const messages::AclBindingRulesQuery& wanted,
                                 messages::AclBindingRules& out) {
  for (auto rows = txn.scan<acl_binding_rule_table>(); rows.next();) {
    auto rule = rows.value();
    if ((wanted.id().empty() || rule.id() == wanted.id()) &&
        (wanted.auth_method().empty() || rule.auth_method() == wanted.auth_method()))
      *out.add_rules() = std::move(rule);
  }
  return largest_index(txn, {index_names::acl_binding_rules});
}

std::uint64_t acl_index(const read_transaction& txn) {
  return largest_index(txn, {index_names::acl_policies, index_names::acl_roles,
                             index_names::acl_tokens, index_names::node_trust});
}

void add_acl_sources(const read_transaction& txn, const AclToken& token, messages::AclTokens& out) {
  std::set<std::string> seen;
  const auto add_policy = [&](const std::string& id) {
    if (auto policy = seen.insert(id).second ? find_acl_policy(txn, id) : std::nullopt)
      *out.add_policies() = *std::move(policy);
  };
  const auto add_policies = [&](const auto& holder) {
    for (const auto& link : holder.policies())
      add_policy(link.id());
    for (const auto& link : holder.templated_policies()) {
      if (!link.policy_id().empty())
        add_policy(link.policy_id());
    }
  };
  add_policies(token);
  for (const auto& link : token.roles()) {
    auto role = find_acl_role(txn, link.id());
    if (!role)
      continue;
    add_policies(*role);
    *out.add_roles() = *std::move(role);
  }
}

void read_acl_rights(const read_transaction& txn, std::string_view secret,
                     std::string_view datacenter, messages::AclRights& out) {
  out.set_bootstrapped(txn.contains<index_table>(index_names::acl_bootstrap));
  const auto token = find_acl_token_by_secret(txn, secret);
  if (!token)
    return;
  messages::AclTokens expanded;
  add_acl_sources(txn, *token, expanded);
  *expanded.add_tokens() = *token;
  add_acl_rights(std::move(expanded), datacenter, out);
}

void add_acl_rights(messages::AclTokens from, std::string_view datacenter,
                    messages::AclRights& out) {
  const auto& token = from.tokens(0);
  out.set_known(true);
  out.set_accessor_id(token.accessor_id());
  out.set_expiration_time(token.expiration_time());
  out.set_person(token.person());
  const auto own = messages::folded(datacenter);
  linked_values values;
  add_linked_values(token, own, values);
  for (const auto& role : from.roles())
    add_linked_values(role, own, values);
  for (auto& policy : *from.mutable_policies()) {
    const auto linked = values.find(policy.id());  // Consul also lists synthetic ones
    if (!is_for(policy.datacenters(), own) || (linked != values.end() && linked->second.empty()))
      continue;
    if (policy.is_template()) {
      if (!add_own_template(policy, values[policy.id()], out))
        return;
      continue;
    }
    auto& source = *out.add_sources();
    source.set_policy(std::move(*policy.mutable_name()));
    source.set_rules(std::move(*policy.mutable_rules()));
  }
  add_identities(token, own, out);
  for (const auto& role : from.roles())
    add_identities(role, own, out);
}

}  // namespace troupe::storage
