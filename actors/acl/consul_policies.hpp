// Policies that Consul reads as troupe does. Pure.
#pragma once

#include <string>
#include <vector>

#include "messages/acl/acl.pb.h"
#include "messages/acl/rules.hpp"

namespace troupe::actors::tokens {

// A UUID that follows from the content, so it is the same on every server.
std::string policy_id_from_content(const messages::AclPolicy& policy);

// All that a token may do in `datacenter`, as one policy. Consul's client then merges no rules,
// needs no roles or templates, and is no more permissive if its own default_policy is allow.
messages::AclPolicy merged_policy(const messages::AclRights& rights, const std::string& datacenter);

}  // namespace troupe::actors::tokens
