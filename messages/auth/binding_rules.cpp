#include "messages/auth/binding_rules.hpp"

#include <algorithm>

#include "messages/acl/built_in.hpp"
#include "messages/auth/selectors.hpp"
#include "messages/auth/variables.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::auth {

namespace {

// As in Consul, values are lowercased and an absent claim is empty.
variables variables_of(const method_config& config, const AclIdentity& identity) {
  variables all;
  if (const auto* of_jwt = std::get_if<jwt_config>(&config)) {
    for (const auto& [claim, name] : of_jwt->values)
      all["value." + name] =
          identity.value().contains(name) ? folded(identity.value().at(name)) : "";
  } else {
    all["serviceaccount.namespace"] = folded(identity.serviceaccount().namespace_());
    all["serviceaccount.name"] = folded(identity.serviceaccount().name());
    all["serviceaccount.uid"] = folded(identity.serviceaccount().uid());
  }
  return all;
}

result<binding> bind_names(const AclBindingRule& rule, const variables& known) {
  auto name = interpolate(rule.bind_name(), known);
  auto variable =
      interpolate(rule.bind_type() == "templated-policy" ? rule.bind_vars().name() : "", known);
  if (!name || !variable)
    return name ? variable.error() : name.error();
  return binding{*std::move(name), *std::move(variable)};
}

result<void> check_names(const AclBindingRule& rule, const binding& sample) {
  const auto& type = rule.bind_type();
  bool valid = false;
  if (type == "service" || type == "node") {
    valid = acl::is_identity_name(sample.name);
  } else if (type == "role" || type == "policy") {
    valid = std::all_of(sample.name.begin(), sample.name.end(), [&](char c) {
      return is_alphanumeric(c) || c == '-' || c == '_' || (c == '/' && type == "policy");
    });
  } else if (type == "templated-policy") {
    const auto* found = acl::find_template(sample.name);
    if (found != nullptr && found->wants_name && !acl::is_identity_name(sample.variable))
      return failure{errc::failed, go_quote(sample.name) + " needs a valid BindVars.Name"};
    // A template that depends on a claim is checked when the token is created.
    valid = found != nullptr || sample.name != rule.bind_name();
  }
  if (!valid)
    return failure{errc::failed, go_quote(rule.bind_name()) + " is not a valid " + type + " name"};
  return {};
}

}  // namespace

result<void> check_binding_rule(const AclBindingRule& rule, const method_config& config) {
  if (const auto valid = check_selector(rule.selector(), config); !valid)
    return failure{errc::failed,
                   "invalid Binding Rule: Selector is invalid: " + valid.error().detail};
  auto samples = variables_of(config, {});
  for (auto& [name, value] : samples)
    value = "x";
  const auto sample = bind_names(rule, samples);
  if (const auto valid = sample ? check_names(rule, *sample) : sample.error(); !valid)
    return failure{errc::failed,
                   "Invalid Binding Rule: invalid BindName or BindVars: " + valid.error().detail};
  return {};
}

std::optional<binding> binding_of(const AclBindingRule& rule, const method_config& config,
                                  const AclIdentity& identity) {
  if (!selector_matches(rule.selector(), identity) || !check_binding_rule(rule, config))
    return std::nullopt;
  return *bind_names(rule, variables_of(config, identity));
}

}  // namespace troupe::messages::auth
