#include "actors/acl/binding_rule_validation.hpp"

#include "messages/auth/binding_rules.hpp"
#include "storage/acl/read_acl.hpp"

namespace troupe::actors::router {

messages::result<void> validate_binding_rule(const messages::AclBindingRule& rule,
                                             const access_control& control) {
  if (control.state() == nullptr)
    return {};
  const auto txn = storage::read_transaction::open(*control.state());
  if (!txn)
    return txn.error();
  // Apply reports a missing method. A race with a write to the method is safe, because every login
  // validates the rule again.
  const auto method = storage::find_auth_method(*txn, rule.auth_method());
  if (const auto& failed = txn->failed())
    return *failed;
  if (!method)
    return {};
  const auto config = messages::auth::decode_stored_config(method->type(), method->config());
  if (!config)
    return messages::failure{messages::errc::failed,
                             "Invalid Auth Method: " + config.error().detail};
  return messages::auth::check_binding_rule(rule, *config);
}

}  // namespace troupe::actors::router
