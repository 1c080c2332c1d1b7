#include "messages/acl/explanation.hpp"

#include "messages/go_compat/go_quote.hpp"

namespace troupe::messages::acl {

explanation explain(const permissions& may, resource of, std::string_view name, access wanted) {
  explanation why;
  why.allowed = may.allow(of, name, wanted);
  if (const auto found = may.why(of, name); found.policy != nullptr) {
    why.rule = to_text(rule{found.of, std::string(found.name), found.for_prefix, found.allowed});
    why.policy = *found.policy;
  }
  if (!why.allowed)
    why.to_add = to_text(rule{of, std::string(name), false, wanted});
  return why;
}

std::string to_text(const explanation& why) {
  std::string text = why.rule.empty() ? "no rule speaks of it, so the default policy decides"
                                      : why.rule + " in policy " + go_quote(why.policy);
  if (!why.to_add.empty())
    text += "; to allow it, add: " + why.to_add;
  return text;
}

}  // namespace troupe::messages::acl
