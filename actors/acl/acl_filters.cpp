// What a caller may see of ACLs.
#include "actors/acl/requests.hpp"
#include "actors/blocking_query/visible.hpp"
#include "messages/acl/built_in.hpp"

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

}  // namespace troupe::actors
