// What a server refuses of a write of access control before it looks at the state, with the texts
// of Consul 1.22.7; and what it fills in: ids, secrets, times. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "messages/acl/acl.pb.h"
#include "messages/result.hpp"

namespace troupe::actors::router {

// Such an update is not validated: settle it again with the stored type.
inline bool keeps_stored_type(const messages::AclAuthMethodSet& set) {
  return !set.create() && set.method().type().empty();
}

// `new_id`: a UUID that nobody guesses.
messages::result<void> settle_acl(messages::AclWrite& write,
                                  const std::function<std::string()>& new_id, std::int64_t now_ns);

}  // namespace troupe::actors::router
