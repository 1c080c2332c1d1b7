// Which writes are for all datacenters, and so for the primary one.
#pragma once

#include "actors/runtime/authorize.hpp"
#include "messages/command.pb.h"

namespace troupe::actors::router {

inline bool is_for_all_datacenters(const messages::AclWrite& write, access_control& facts) {
  switch (write.kind_case()) {
    case messages::AclWrite::kBootstrap:
    case messages::AclWrite::kPolicySet:
    case messages::AclWrite::kPolicyDelete:
    case messages::AclWrite::kRoleSet:
    case messages::AclWrite::kRoleDelete:
      return true;
    case messages::AclWrite::kTokenSet: {
      const auto& set = write.token_set();
      if (!set.clone_of().empty())
        return !facts.is_local_token(set.clone_of());
      return set.create() ? !set.token().local() : !facts.is_local_token(set.token().accessor_id());
    }
    case messages::AclWrite::kTokenDelete:
      return !facts.is_local_token(write.token_delete());
    default:
      return false;
  }
}

// `facts`: null without access control.
inline bool is_for_all_datacenters(const messages::Command& command, access_control* facts) {
  if (command.has_config_entry_set() || command.has_config_entry_delete())
    return true;
  return command.has_acl() && facts != nullptr && is_for_all_datacenters(command.acl(), *facts);
}

}  // namespace troupe::actors::router
