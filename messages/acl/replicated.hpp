// What a secondary datacenter receives without token replication.
#pragma once

#include <algorithm>

#include "messages/acl/acl.pb.h"
#include "messages/acl/built_in.hpp"

namespace troupe::messages::acl {

// The anonymous token stays: it has no secret, and its policies must apply during a partition.
inline void remove_secret_tokens(AclCopy& copy) {
  auto& tokens = *copy.mutable_tokens();
  tokens.erase(std::remove_if(
                   tokens.begin(), tokens.end(),
                   [](const AclToken& token) { return token.accessor_id() != anonymous_accessor; }),
               tokens.end());
  copy.clear_token_ids();
  if (!copy.more())
    copy.add_token_ids(std::string(anonymous_accessor));
}

}  // namespace troupe::messages::acl
