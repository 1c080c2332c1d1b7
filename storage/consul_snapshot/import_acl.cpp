// Tokens, policies, roles, auth methods and binding rules. Links are kept by ID, so one to a
// deleted policy stays hidden, as in Consul.
#include <utility>

#include "messages/acl/built_in.hpp"
#include "messages/acl/rules.hpp"
#include "messages/auth/warnings.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "storage/acl/acl_rows.hpp"
#include "storage/consul_snapshot/importer.hpp"

namespace troupe::storage::consul {

using messages::result;

namespace {

void drop_link_names(google::protobuf::RepeatedPtrField<messages::AclLink>& links) {
  for (auto& link : links)
    link.clear_name();
}

}  // namespace

result<void> import_token(importer& to, value record) {
  // Without its rules, the token would fall back to the default policy.
  if (!record["Rules"].is_zero() || record["AccessorID"].is_zero()) {
    to.blockers.add("legacy ACL token: left out; upgrade it in Consul first", loss_kind::legacy);
    return {};
  }
  const bool is_legacy_management = record.take("Type").bytes == "management";
  messages::AclToken row;
  if (const auto kept = to.fill(record, row, "ACL token", risk::access); !kept || !*kept)
    return kept ? result<void>() : kept.error();
  if (row.secret_id().empty())
    return missing("SecretID");
  if (is_legacy_management && row.policies().empty())
    row.add_policies()->set_id(std::string(messages::acl::management_policy_id));
  drop_link_names(*row.mutable_policies());
  drop_link_names(*row.mutable_roles());
  row.clear_expiration_ttl();
  row.set_hash(hash_of(row));
  store_acl_row(to.txn(), row);
  to.batch->bump(index_names::acl_tokens);
  return {};
}

result<void> import_policy(importer& to, value record) {
  namespace acl = messages::acl;
  messages::AclPolicy row;
  const auto kept = to.fill(std::exchange(record, {}), row, "ACL policy", risk::access);
  if (!kept || !*kept)
    return kept ? result<void>() : kept.error();
  if (row.id().empty() || row.name().empty())
    return missing("ID or Name");
  // They must cover the resources of this version.
  if (acl::is_built_in_policy(row.id()))
    row.set_rules(
        (row.id() == acl::management_policy_id ? acl::management_policy() : acl::reading_policy())
            .rules());
  for (const auto& warning : acl::parse_stored_rules(row.rules()).warnings)
    to.warnings.add("ACL policy " + messages::go_quote(row.name()) + ": " + warning,
                    loss_kind::none);
  row.set_hash(hash_of(row));
  store_acl_row(to.txn(), row);
  to.batch->bump(index_names::acl_policies);
  return {};
}

result<void> import_role(importer& to, value record) {
  messages::AclRole row;
  if (const auto kept = to.fill(std::exchange(record, {}), row, "ACL role", risk::access);
      !kept || !*kept)
    return kept ? result<void>() : kept.error();
  if (row.id().empty() || row.name().empty())
    return missing("ID or Name");
  drop_link_names(*row.mutable_policies());
  row.set_hash(hash_of(row));
  store_acl_row(to.txn(), row);
  to.batch->bump(index_names::acl_roles);
  return {};
}

result<void> import_auth_method(importer& to, value record) {
  messages::AclAuthMethod row;
  const auto kept = to.fill(std::exchange(record, {}), row, "auth method", risk::access);
  if (!kept || !*kept)
    return kept ? result<void>() : kept.error();
  if (row.name().empty())
    return missing("Name");
  for (const auto& warning : messages::auth::auth_method_warnings(row))
    to.warnings.add(warning, loss_kind::none);
  to.txn().put<acl_auth_method_table>(acl_auth_method_table::key(row.name()), row);
  to.batch->bump(index_names::acl_auth_methods);
  return {};
}

result<void> import_binding_rule(importer& to, value record) {
  messages::AclBindingRule row;
  const auto kept = to.fill(std::exchange(record, {}), row, "binding rule", risk::access);
  if (!kept || !*kept)
    return kept ? result<void>() : kept.error();
  if (row.id().empty())
    return missing("ID");
  to.txn().put<acl_binding_rule_table>(acl_binding_rule_table::key(row.id()), row);
  to.batch->bump(index_names::acl_binding_rules);
  return {};
}

// No query's index is below that of the restore, so only the bootstrap marker matters.
result<void> import_index(importer& to, value record) {
  if (record.take("Key").bytes == index_names::acl_bootstrap)
    to.txn().put<index_table>(index_names::acl_bootstrap, record["Value"].bits);
  return {};
}

}  // namespace troupe::storage::consul
