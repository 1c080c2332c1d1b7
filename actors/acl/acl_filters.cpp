// What a caller may see of ACLs.
#include "actors/acl/requests.hpp"
#include "actors/blocking_query/visible.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors {

bool leave_visible(const caller& who, m::AclTokens& answer) {
  if (manages_acls(who))
    return false;
  for (auto& token : *answer.mutable_tokens()) {
    const bool is_shared =
        !who.reads_node.empty() && token.accessor_id() == m::acl::shared_dns_accessor;
    if (token.accessor_id() != who.accessor && !is_shared)
      token.set_secret_id(hidden_secret);
  }
  return false;
}

// Terraform compares the client secret with its own, and needs acl:write anyway.
bool leave_visible(const caller& who, m::AclAuthMethods& answer) {
  if (manages_acls(who))
    return false;
  for (auto& method : *answer.mutable_methods()) {
    if (!method.has_config())
      continue;
    for (auto& [key, value] : *method.mutable_config()->mutable_fields()) {
      if (m::folded(key) == "oidcclientsecret" && method.type() == "oidc")
        value.set_string_value(hidden_secret);
    }
  }
  return false;
}

}  // namespace troupe::actors
