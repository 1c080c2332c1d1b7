#include "actors/acl/acl_review.hpp"

#include "messages/acl/rules.hpp"
#include "messages/auth/warnings.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors {

std::vector<std::string> acl_warnings(const messages::AclNodeTrust& trust) {
  if (!trust.tokenless_agents())
    return {};
  return {
      "tokenless agents are allowed: any agent may register services, and any federated server may "
      "replicate keys. Review `troupe acl refused`, then run `troupe acl tokenless-agents deny`"};
}

std::vector<std::string> acl_warnings(const messages::AclPolicies& all) {
  std::vector<std::string> warnings;
  for (const auto& policy : all.policies()) {
    const auto parsed = messages::acl::parse_stored_rules(policy.rules());
    for (const auto& warning : parsed.warnings)
      warnings.push_back("policy " + messages::go_quote(policy.name()) + ": " + warning);
  }
  return warnings;
}

std::vector<std::string> acl_warnings(const messages::AclAuthMethods& methods,
                                      const messages::AclBindingRules& rules) {
  std::vector<std::string> warnings;
  const auto add = [&](const std::vector<std::string>& more) {
    warnings.insert(warnings.end(), more.begin(), more.end());
  };
  for (const auto& method : methods.methods()) {
    add(messages::auth::auth_method_warnings(method));
    for (const auto& rule : rules.rules()) {
      if (messages::folded(rule.auth_method()) == messages::folded(method.name()))
        add(messages::auth::binding_rule_warnings(rule, method));
    }
  }
  return warnings;
}

}  // namespace troupe::actors
