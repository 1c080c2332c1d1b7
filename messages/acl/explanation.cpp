#include "messages/acl/explanation.hpp"

#include "messages/go_compat/go_quote.hpp"

namespace troupe::messages::acl {

namespace {

// The field needs a service rule around it, which must not take away what the token has.
std::string rule_granting_intentions(const permissions& may, std::string_view name, access wanted) {
  const bool is_wildcard = name == "*";
  const std::string service(is_wildcard ? "" : name);
  const auto kept =
      may.may(resource::service, service, access::write) ? access::write : access::read;
  auto text = to_text(rule{resource::service, service, is_wildcard, kept});
  return text.insert(text.size() - 1, "intentions = " + go_quote(name_of(wanted)) + " ");
}

}  // namespace

explanation explain(const permissions& may, resource of, std::string_view name, access wanted) {
  explanation why;
  why.allowed = may.allow(of, name, wanted);
  if (const auto found = may.why(of, name); found.policy != nullptr) {
    why.rule = to_text(rule{found.of, std::string(found.name), found.for_prefix, found.allowed});
    why.policy = *found.policy;
  }
  if (!why.allowed)
    why.to_add = of == resource::intention ? rule_granting_intentions(may, name, wanted)
                                           : to_text(rule{of, std::string(name), false, wanted});
  return why;
}

std::string to_text(const explanation& why) {
  std::string text = why.rule.empty() ? "no rule matches, so the default policy applies"
                                      : why.rule + " in policy " + go_quote(why.policy);
  if (!why.to_add.empty())
    text += "; to allow it, add: " + why.to_add;
  return text;
}

}  // namespace troupe::messages::acl
