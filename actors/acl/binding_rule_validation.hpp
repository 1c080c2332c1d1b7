// Validates a binding rule against its stored auth method before the write enters the Raft log.
#pragma once

#include "actors/authorization/authorize.hpp"

namespace troupe::actors::router {

messages::result<void> validate_binding_rule(const messages::AclBindingRule& rule,
                                             const access_control& control);

}  // namespace troupe::actors::router
