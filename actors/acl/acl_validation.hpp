// What a server refuses of a write of access control before it looks at the state, with the texts
// of Consul 1.22.7; and what it fills in: ids, secrets, times. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "messages/acl/acl.pb.h"
#include "messages/result.hpp"

namespace troupe::actors::router {

// `new_id`: a UUID that nobody guesses.
messages::result<void> settle_acl(messages::AclWrite& write,
                                  const std::function<std::string()>& new_id, std::int64_t now_ns);

}  // namespace troupe::actors::router
