// Merges the repeated identities and templated policies of a token or role, in the order given.
// What the holder may do stays the same. Pure.
#pragma once

#include "messages/acl/acl.pb.h"

namespace troupe::actors::router {

void merge_identities(messages::AclToken& token);
void merge_identities(messages::AclRole& role);

}  // namespace troupe::actors::router
