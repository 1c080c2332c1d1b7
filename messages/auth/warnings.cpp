#include "messages/auth/warnings.hpp"

#include "messages/auth/binding_rules.hpp"
#include "messages/auth/method_config.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::messages::auth {

std::vector<std::string> auth_method_warnings(const AclAuthMethod& method) {
  const auto problems = problems_of(method.type(), method.config());
  const auto subject = "auth method " + go_quote(method.name());
  std::vector<std::string> lines;
  lines.reserve(problems.fatal.size() + problems.harmless.size());
  for (const auto& each : problems.fatal)
    lines.push_back(subject + " refuses all logins until it is updated: " + each);
  if (method.type() == "oidc" && method.state_key().empty() && problems.fatal.empty())
    lines.push_back(subject + " refuses all logins until it is updated: it was imported");
  for (const auto& each : problems.harmless)
    lines.push_back(subject + " has an unusable setting: " + each);
  return lines;
}

std::vector<std::string> binding_rule_warnings(const AclBindingRule& rule,
                                               const AclAuthMethod& method) {
  const auto config = decode_stored_config(method.type(), method.config());
  if (!config)
    return {};  // the method's own warning covers its rules
  const auto valid = check_binding_rule(rule, *config);
  if (valid)
    return {};
  return {"binding rule " + rule.id() + " of auth method " + go_quote(method.name()) +
          " grants nothing until it is updated: " + valid.error().detail};
}

}  // namespace troupe::messages::auth
