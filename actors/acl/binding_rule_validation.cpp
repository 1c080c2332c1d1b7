#include "actors/acl/binding_rule_validation.hpp"

#include "messages/auth/binding_rules.hpp"
#include "messages/go_compat/go_quote.hpp"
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
  const bool binds_template = messages::auth::binds_own_template(rule);
  const auto policy =
      binds_template ? storage::find_acl_policy_named(*txn, rule.bind_name()) : std::nullopt;
  if (const auto& failed = txn->failed())
    return *failed;
  if (!method)
    return {};
  const auto config = messages::auth::decode_stored_config(method->type(), method->config());
  if (!config)
    return messages::failure{messages::errc::failed,
                             "Invalid Auth Method: " + config.error().detail};
  if (binds_template && !(policy && policy->is_template()))
    return messages::failure{messages::errc::failed,
                             "Invalid Binding Rule: invalid BindName or BindVars: " +
                                 messages::go_quote(rule.bind_name()) +
                                 " is not a valid templated-policy name: it is neither built in, "
                                 "nor a policy with ${name} in its rules"};
  return messages::auth::check_binding_rule(rule, *config);
}

}  // namespace troupe::actors::router
