// The writes of ACLs: validation, permissions and routing.
#pragma once

#include "actors/rpc/writes.hpp"

namespace troupe::actors {

m::result<bool> is_local_secret(const access_control& rules, const std::string& secret);

template <>
struct command_rule<m::AclWrite> {
  static m::result<void> validate(m::AclWrite& command, const router::settling& here);
  static m::result<void> permit(const m::AclWrite& command, const m::RequestContext& context,
                                const asking& who);
  // The first token, and the end of the caller's own.
  static bool is_public(const m::AclWrite& command);
  static bool is_for_the_primary(const m::AclWrite& command, const router::router_state& router);
  static bool route(m::Propose& request, router::router_state& router);
};

template <>
struct command_rule<m::NodeTrustUpdate> : needs_write<resource::acl> {
  static m::result<void> validate(m::NodeTrustUpdate& command, const router::settling& here);
};

}  // namespace troupe::actors
