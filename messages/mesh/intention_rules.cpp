#include "messages/mesh/intention_rules.hpp"

#include "messages/text/ascii.hpp"

namespace troupe::messages::intentions {

namespace {

bool is_about_requests(const Intention& rule) {
  return !rule.permissions().empty() || rule.has_jwt();
}

bool allows_connections(const Intention& rule) {
  return !is_about_requests(rule) && rule.action() == "allow";
}

}  // namespace

// The catalog finds "web" as "Web", but ACLs tell them apart: another spelling must neither escape
// a deny nor borrow an allow.
bool applies_to(const Intention& rule, std::string_view source) {
  const auto& name = rule.source_name();
  if (!rule.source_peer().empty())
    return false;
  if (name == source || name == any_service)
    return true;
  return name.size() == source.size() && !allows_connections(rule) &&
         folded(name) == folded(source);
}

decision decide(const google::protobuf::RepeatedPtrField<Intention>& matching,
                std::string_view source, bool default_allow) {
  for (const auto& rule : matching) {
    if (applies_to(rule, source))
      return {.is_allowed = allows_connections(rule),
              .rule = &rule,
              .needs_l7 = is_about_requests(rule)};
  }
  return {.is_allowed = default_allow, .rule = nullptr, .needs_l7 = false};
}

}  // namespace troupe::messages::intentions
