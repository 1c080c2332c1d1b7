// Tokens, policies, roles, auth methods and binding rules.
#include <algorithm>
#include <utility>

#include <boost/algorithm/string/case_conv.hpp>

#include "actors/acl/consul_policies.hpp"
#include "deploy/agent/migrate/export/exporter.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/acl/own_templates.hpp"
#include "messages/auth/binding_rules.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "storage/acl/acl_rows.hpp"
#include "storage/acl/tables.hpp"

namespace troupe::agent::migrate {

namespace {

namespace acl = messages::acl;

// Consul ranks only levels in lower case when it merges rules, so "Deny" could lose.
bool has_capitalized_level(const std::string& text) {
  const auto lower = boost::algorithm::to_lower_copy(text);
  for (const std::string_view level : {R"("deny")", R"("read")", R"("list")", R"("write")"}) {
    for (auto at = lower.find(level); at != std::string::npos; at = lower.find(level, at + 1)) {
      if (text.compare(at, level.size(), level) != 0)
        return true;
    }
  }
  return false;
}

// Consul caches by the hash, so it must follow the content.
template <class Row>
void add_hashed(exporter& to, record_type type, Row row, const std::string& subject) {
  row.set_hash(storage::hash_of(row));
  to.add(type, to.encode(row, subject));
}

void export_policy(exporter& to, messages::AclPolicy policy) {
  const auto subject = "policy " + policy.name();
  if (policy.is_template())
    return to.report_loss("Your policy templates become one policy for each value.", subject);
  if (const auto parsed = acl::parse_stored_rules(policy.rules());
      !parsed.warnings.empty() || has_capitalized_level(policy.rules())) {
    to.report_loss(
        "Consul would read these policies differently, so their rules are rewritten, without "
        "comments.",
        subject);
    policy.set_rules(acl::canonical_rules(parsed.rules));
  }
  add_hashed(to, record_type::policy, std::move(policy), subject);
}

// Returns the ID of an equal policy, which is the same in every datacenter.
std::string policy_for(exporter& to, const messages::AclTemplatedPolicy& link, std::string rules) {
  messages::AclPolicy policy;
  policy.set_description("Made from the templated policy " + link.template_name());
  policy.set_rules(std::move(rules));
  *policy.mutable_datacenters() = link.datacenters();
  auto id = actors::tokens::policy_id_from_content(policy);
  policy.set_id(id);
  policy.set_name("template-" + id);
  policy.set_create_index(to.index);
  policy.set_modify_index(to.index);
  if (to.made_policies.insert(id).second)
    export_policy(to, std::move(policy));
  return id;
}

versions::release since_template(const messages::AclTemplatedPolicy& link) {
  return link.policy_id().empty()
             ? versions::since("AclTemplatedPolicy", "TemplateName=" + link.template_name())
             : versions::never;
}

// The ID of the policy that stands for it. Empty: it grants nothing.
std::string replace_own_template(exporter& to, messages::AclTemplatedPolicy link,
                                 const std::string& subject) {
  const auto found = to.policies.find(link.policy_id());
  if (found == to.policies.end())
    return {};
  const auto& policy = found->second;
  auto rules = policy.is_template()
                   ? acl::own_template(policy.rules()).expand(link.template_variables().name())
                   : policy.rules();
  if (!rules)
    to.report_widening(
        "These link a template without a valid value, and Consul would not refuse them.", subject);
  const auto scope = std::exchange(*link.mutable_datacenters(), {});
  for (const auto& each : scope.empty() ? policy.datacenters() : scope) {
    if (policy.datacenters().empty() ||
        std::ranges::any_of(policy.datacenters(), [&](const auto& own) {
          return messages::folded(own) == messages::folded(each);
        }))
      link.add_datacenters(each);
  }
  if (!rules || rules->empty() || (!scope.empty() && link.datacenters().empty()))
    return {};
  link.set_template_name(policy.name());
  return policy_for(to, link, *std::move(rules));
}

// Dropping a template could widen access, since a specific rule overrides a more general one.
template <class Row>
void replace_templates(exporter& to, Row& row, const std::string& subject) {
  for (const auto all = std::exchange(*row.mutable_policies(), {}); const auto& link : all) {
    if (const auto found = to.policies.find(link.id());
        found != to.policies.end() && found->second.is_template())
      row.add_templated_policies()->set_policy_id(link.id());
    else
      *row.add_policies() = link;
  }
  for (const auto all = std::exchange(*row.mutable_templated_policies(), {});
       const auto& link : all) {
    if (!link.policy_id().empty()) {
      if (const auto id = replace_own_template(to, link, subject); !id.empty())
        row.add_policies()->set_id(id);
    } else if (since_template(link) <= to.version) {
      *row.add_templated_policies() = link;
    } else if (link.template_name() == "builtin/service") {
      auto& identity = *row.add_service_identities();
      identity.set_service_name(link.template_variables().name());
      *identity.mutable_datacenters() = link.datacenters();
    } else if (const auto* from = acl::find_template(link.template_name())) {
      row.add_policies()->set_id(
          policy_for(to, link, acl::rules_of(*from, link.template_variables().name())));
    }
  }
}

void export_token(exporter& to, messages::AclToken token) {
  const auto subject = "token " + token.accessor_id();
  // Replication would delete a policy that only a secondary has.
  auto needed = to.version;
  for (const auto& link : token.templated_policies()) {
    if (token.local() && link.template_name() != "builtin/service")
      needed = std::max(needed, since_template(link));
  }
  if (needed > to.version)
    return to.report_loss("Local tokens with a templated policy are left out.", subject, needed);
  if (!to.has("AclToken", "Name"))
    token.clear_name();  // a label that each login gets
  replace_templates(to, token, subject);
  add_hashed(to, record_type::token, std::move(token), subject);
}

}  // namespace

void export_acl_row(exporter& to, const saved_state& state) {
  if (auto policy = state.row<storage::acl_policy_table>())
    export_policy(to, to.policies[policy->id()] = *policy);
  if (auto token = state.row<storage::acl_token_table>())
    export_token(to, *std::move(token));
  if (auto role = state.row<storage::acl_role_table>()) {
    replace_templates(to, *role, "role " + role->name());
    add_hashed(to, record_type::role, *role, "role " + role->name());
  }
  if (auto method = state.row<storage::acl_auth_method_table>()) {
    if (method->type() == "oidc")
      to.report_loss("Logins by OIDC fail, except in Consul Enterprise.", method->name());
    if (!to.has("AclAuthMethod", "TokenNameFormat"))
      method->clear_token_name_format();
    for (auto& [name, setting] : *method->mutable_config()->mutable_fields()) {
      if (std::ranges::count(setting.list_value().values(), "EdDSA",
                             &google::protobuf::Value::string_value) > 0)
        to.report_loss("Logins fail while an auth method lists the algorithm EdDSA.",
                       method->name());
      // Consul reads these only as nanoseconds.
      if (const auto time = messages::parse_go_duration(setting.string_value());
          time && messages::folded(name).ends_with("leeway"))
        setting.set_number_value(static_cast<double>(time->count()));
    }
    to.add(record_type::auth_method, to.encode(*method, "auth method " + method->name()));
  }
  if (const auto rule = state.row<storage::acl_binding_rule_table>()) {
    const auto subject = "binding rule " + rule->id();
    // It stays, because its policy may deny.
    if (const auto needed = versions::since_value(
            *messages::AclBindingRule::descriptor()->FindFieldByName("bind_type"),
            rule->bind_type());
        needed > to.version)
      to.report_loss("A login fails if it matches a rule that binds a policy.", subject, needed);
    else if (messages::auth::binds_own_template(*rule) ||
             storage::acl_binding_rule_table::feature_level_of(*rule) > 0)
      to.report_loss("A login fails if it matches a rule that binds your template, or a list.",
                     subject);
    to.add(record_type::binding_rule, to.encode(*rule, subject));
  }
  if (const auto revoked = state.row<storage::revoked_node_table>())
    to.report_widening(
        "Consul would accept the certificates of these revoked nodes. Once those have expired, run "
        "`troupe acl node reinstate`.",
        revoked->node());
}

}  // namespace troupe::agent::migrate
