// The operator's own templates: policies with ${name} in the names of their rules. Pure.
//
// The invariant: a value is data. It is substituted after parsing, so it adds no rule, and it has
// none of the characters that stand beside ${name}, so it cannot reach another value's names.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/acl/rules.hpp"

namespace troupe::messages::acl {

inline constexpr std::string_view name_variable = "${name}";

inline bool is_built_in_template_name(std::string_view name) {
  return name.starts_with("builtin/");
}

// In `text`, \u0024{name} is literal unless the variable occurs too.
bool uses_variable(std::string_view text, const std::vector<rule>& rules);
// Fails for a rule whose names would overlap for different values.
result<void> check_template(const std::vector<rule>& rules);

class own_template {
 public:
  explicit own_template(std::string_view text) : rules_(parse_stored_rules(text).rules) {}

  result<void> check_value(std::string_view value) const;
  // Ordinary rules. Without a valid value there are none, or no result if a rule denies: leaving
  // that out could widen access, so the token must be refused.
  std::optional<std::string> expand(std::string_view value) const;

 private:
  std::vector<rule> rules_;
};

// For such a token, in place of all its policies.
std::string rules_that_deny_all();

// An intention rule must directly precede the service rule of its block, if that has one.
std::string canonical_rules(const std::vector<rule>& rules);

}  // namespace troupe::messages::acl
