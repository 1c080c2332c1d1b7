// What a caller may see of ACLs.
#include "actors/acl/requests.hpp"
#include "actors/blocking_query/visible.hpp"

namespace troupe::actors {

bool leave_visible(const caller& who, m::AclTokens& answer) {
  if (manages_acls(who))
    return false;
  for (auto& token : *answer.mutable_tokens()) {
    if (token.accessor_id() != who.accessor)
      token.set_secret_id(hidden_secret);
  }
  return false;
}

}  // namespace troupe::actors
