#include "messages/auth/selectors.hpp"

#include <algorithm>

#include "messages/auth/variables.hpp"
#include "messages/filter/bind.hpp"
#include "messages/filter/expression.hpp"
#include "messages/filter/syntax.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::auth {

namespace {

result<void> check_fields(const filter::syntax& tree, const method_config& config) {
  for (const auto& child : tree.children) {
    if (auto valid = check_fields(child, config); !valid)
      return valid;
  }
  if (tree.kind != filter::syntax_kind::match)
    return {};
  const auto& path = tree.selector;
  const auto* of_jwt = std::get_if<jwt_config>(&config);
  if ((path[0] == "serviceaccount") != (of_jwt == nullptr))
    return failure{errc::failed, "Selector " + go_quote(path[0]) + " is not valid"};
  // `name in value` tests whether a claim is present.
  const auto& name = path.size() > 1 ? path[1] : tree.value;
  if (of_jwt == nullptr || (path.size() == 1 && name.empty()))
    return {};
  const bool is_list = path[0] == "list";
  const auto& mappings = is_list ? of_jwt->lists : of_jwt->values;
  if (std::any_of(mappings.begin(), mappings.end(),
                  [&](const auto& each) { return each.second == name; }))
    return {};
  return failure{errc::failed, std::string(is_list ? "List" : "") +
                                   "ClaimMappings maps no claim to " + go_quote(name)};
}

void add_absent_pattern_subjects(const filter::syntax& tree, AclIdentity& identity) {
  for (const auto& child : tree.children)
    add_absent_pattern_subjects(child, identity);
  const bool is_pattern =
      tree.op == filter::operation::matches || tree.op == filter::operation::not_matches;
  if (is_pattern && tree.selector.size() == 2 && tree.selector[0] == "value")
    identity.mutable_value()->insert({tree.selector[1], ""});
}

result<std::string> for_node(std::string_view assertion, const std::string& node) {
  variables known{{"segment", ""}, {"partition", "default"}};
  // The caller chooses the name, so it must not add syntax to the expression or to a pattern in it.
  if (!node.empty() && node.find_first_of("\"'`\\()[]{}|*+?^$=! \t\r\n") == std::string::npos)
    known.emplace("node", node);
  return interpolate(assertion, known);
}

}  // namespace

result<void> check_selector(std::string_view selector, const method_config& config) {
  if (selector.empty())
    return {};
  const auto tree = filter::parse(selector);
  if (!tree)
    return tree.error();
  if (const auto bound = filter::bind(*tree, *AclIdentity::descriptor()); !bound)
    return bound.error();
  return check_fields(*tree, config);
}

bool selector_matches(std::string_view selector, const AclIdentity& identity) {
  if (selector.empty())
    return true;
  const auto compiled = filter::expression::compile(selector, *AclIdentity::descriptor());
  if (!compiled || !compiled->matches(identity))
    return false;
  // In the filter language an absent key matches every pattern. An absent claim must not.
  auto completed = identity;
  add_absent_pattern_subjects(*filter::parse(selector), completed);
  return compiled->matches(completed);
}

result<void> check_assertion(std::string_view assertion, const method_config& config) {
  if (assertion.empty())
    return failure{errc::failed, "it is empty"};
  const auto selector = for_node(assertion, "node");
  return selector ? check_selector(*selector, config) : selector.error();
}

bool assertion_holds(std::string_view assertion, const std::string& node,
                     const AclIdentity& identity) {
  const auto holds_for = [&](const std::string& name) {
    const auto selector = for_node(assertion, name);
    return selector && selector_matches(*selector, identity);
  };
  // Node names ignore case. Consul substitutes the lowercase name, releases up to 0.10.0 the given
  // one.
  return holds_for(folded(node)) || holds_for(node);
}

}  // namespace troupe::messages::auth
