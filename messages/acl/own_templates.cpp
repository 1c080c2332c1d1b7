#include "messages/acl/own_templates.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "messages/acl/built_in.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::acl {

namespace {

std::string with_each_replaced(std::string text, std::string_view from, std::string_view to) {
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
  return text;
}

// The characters before and after each variable. An exact name's end counts as none, and a prefix's
// end as a letter.
std::string variable_neighbors(const rule& one) {
  std::string found;
  const auto& name = one.name;
  for (auto at = name.find(name_variable); at != std::string::npos;
       at = name.find(name_variable, at + 1)) {
    if (at > 0)
      found += name[at - 1];
    const auto after = std::string_view(name).substr(at + name_variable.size());
    if (after.empty() ? one.for_prefix : after.starts_with(name_variable))
      found += 'a';
    else
      found += after.substr(0, 1);
  }
  return found;
}

}  // namespace

bool uses_variable(std::string_view text, const std::vector<rule>& rules) {
  return text.find(name_variable) != std::string_view::npos &&
         std::ranges::any_of(rules, [](const rule& each) {
           return each.name.find(name_variable) != std::string::npos;
         });
}

result<void> check_template(const std::vector<rule>& rules) {
  for (const auto& each : rules) {
    if (with_each_replaced(each.name, name_variable, "").find("${") != std::string::npos)
      return failure{errc::failed, "in " + go_quote(each.name) + ": the only variable is ${name}"};
    if (std::ranges::any_of(variable_neighbors(each), is_alphanumeric))
      return failure{
          errc::failed,
          fmt::format("in {}, ${{name}} needs a separator such as / or - between it and any other "
                      "text, and at the end of a prefix. Otherwise one value could reach the names "
                      "of another",
                      go_quote(each.name))};
  }
  return {};
}

result<void> own_template::check_value(std::string_view value) const {
  if (value.empty())
    return failure{errc::failed, "${name} has no value, as -var=name:VALUE gives it"};
  if (!is_identity_name(value))
    return failure{errc::failed, "the value " + go_quote(value) +
                                     " must consist of lowercase letters and digits, with - or _ "
                                     "only between them"};
  for (const auto& each : rules_) {
    if (const auto at = value.find_first_of(variable_neighbors(each)); at != std::string_view::npos)
      return failure{errc::failed,
                     fmt::format("the value {} must not contain \"{}\", which separates it from "
                                 "other names in {}",
                                 go_quote(value), value[at], go_quote(each.name))};
  }
  // With "${name}/" and "old/${name}/", the value "old" would get a part of every other's names.
  std::set<std::pair<resource, std::string>> heads;
  for (const auto& each : rules_) {
    if (const auto at = each.name.find(name_variable); at != std::string::npos)
      heads.emplace(each.of, each.name.substr(0, at));
  }
  for (const auto& each : rules_) {
    const auto at = each.name.find(name_variable);
    if (at == std::string::npos || at + name_variable.size() == each.name.size())
      continue;
    const auto own = each.name.substr(0, at).append(value) + each.name[at + name_variable.size()];
    if (const auto next = heads.lower_bound({each.of, own});
        next != heads.end() && next->first == each.of && next->second.starts_with(own))
      return failure{errc::failed,
                     fmt::format("the value {} would reach the names of other values, under {}",
                                 go_quote(value), go_quote(next->second))};
  }
  return {};
}

std::optional<std::string> own_template::expand(std::string_view value) const {
  if (!check_value(value)) {
    if (std::ranges::count(rules_, access::deny, &rule::allowed) > 0)
      return std::nullopt;
    return "";
  }
  auto expanded = rules_;
  for (auto& each : expanded)
    each.name = with_each_replaced(each.name, name_variable, value);
  return canonical_rules(expanded);
}

std::string rules_that_deny_all() {
  return with_each_replaced(management_policy().rules(), "write", "deny");
}

std::string canonical_rules(const std::vector<rule>& rules) {
  std::string text;
  for (auto each = rules.begin(); each != rules.end(); ++each) {
    if (each->of == resource::identity)
      continue;
    text += to_text(*each);
    if (each->of == resource::intention) {
      const auto next = std::next(each);
      const bool has_policy = next != rules.end() && next->of == resource::service &&
                              next->name == each->name && next->for_prefix == each->for_prefix;
      text.insert(
          text.size() - 1,
          fmt::format(R"(policy = "{}" )", name_of(has_policy ? (++each)->allowed : access::deny)));
    }
    text += '\n';
  }
  return text;
}

}  // namespace troupe::messages::acl
