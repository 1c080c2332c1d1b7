#include "messages/auth/binding_rules.hpp"

#include <algorithm>

#include "messages/acl/built_in.hpp"
#include "messages/acl/own_templates.hpp"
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

// The list that BindVars names, if any. With several, the others are unknown variables.
std::optional<std::string> bound_list(const AclBindingRule& rule, const method_config& config) {
  const auto* of_jwt = std::get_if<jwt_config>(&config);
  if (of_jwt == nullptr || rule.bind_type() != "templated-policy")
    return std::nullopt;
  for (const auto& [claim, name] : of_jwt->lists) {
    const auto& text = rule.bind_vars().name();
    if (*interpolate(text, {{"list." + name, "x"}}, unknown_variable::omit) !=
        *interpolate(text, {}, unknown_variable::omit))
      return name;
  }
  return std::nullopt;
}

result<binding> bind_names(const AclBindingRule& rule, variables known,
                           const std::optional<std::string>& list, const std::string& element) {
  auto name = interpolate(rule.bind_name(), known);
  if (list)
    known["list." + *list] = folded(element);
  auto variable =
      interpolate(rule.bind_type() == "templated-policy" ? rule.bind_vars().name() : "", known);
  if (!name || !variable)
    return name ? variable.error() : name.error();
  return binding{*std::move(name), *std::move(variable), list.has_value()};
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
    const bool is_own = binds_own_template(rule);
    if ((is_own || (found != nullptr && found->wants_name)) &&
        !acl::is_identity_name(sample.variable))
      return failure{errc::failed, go_quote(sample.name) + " needs a valid BindVars.Name"};
    // A template that depends on a claim is checked when the token is created.
    valid = is_own || found != nullptr || sample.name != rule.bind_name();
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
  const auto sample = bind_names(rule, samples, bound_list(rule, config), "x");
  if (const auto valid = sample ? check_names(rule, *sample) : sample.error(); !valid)
    return failure{errc::failed,
                   "Invalid Binding Rule: invalid BindName or BindVars: " + valid.error().detail};
  return {};
}

bool binds_own_template(const AclBindingRule& rule) {
  return rule.bind_type() == "templated-policy" &&
         !acl::is_built_in_template_name(rule.bind_name()) &&
         rule.bind_name().find("${") == std::string::npos;
}

std::vector<binding> bindings_of(const AclBindingRule& rule, const method_config& config,
                                 const AclIdentity& identity) {
  if (!selector_matches(rule.selector(), identity) || !check_binding_rule(rule, config))
    return {};
  const auto known = variables_of(config, identity);
  const auto list = bound_list(rule, config);
  if (!list)
    return {*bind_names(rule, known, list, "")};
  std::vector<binding> all;
  if (identity.list().contains(*list)) {
    for (const auto& each : identity.list().at(*list).values())
      all.push_back(*bind_names(rule, known, list, each));
  }
  return all;
}

}  // namespace troupe::messages::auth
