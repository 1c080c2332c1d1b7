#include "messages/mesh/intention_rules.hpp"

namespace troupe::messages::intentions {

decision decide(const google::protobuf::RepeatedPtrField<Intention>& matching,
                std::string_view source, bool default_allow) {
  for (const auto& rule : matching) {
    if (!rule.source_peer().empty() ||
        (rule.source_name() != source && rule.source_name() != any_service))
      continue;
    const bool needs_l7 = !rule.permissions().empty() || rule.has_jwt();
    return {
        .is_allowed = !needs_l7 && rule.action() == "allow", .rule = &rule, .needs_l7 = needs_l7};
  }
  return {.is_allowed = default_allow, .rule = nullptr, .needs_l7 = false};
}

}  // namespace troupe::messages::intentions
