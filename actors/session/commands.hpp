// The writes of sessions: validation, permissions and routing.
#pragma once

#include "actors/rpc/writes.hpp"
#include "messages/session/session.pb.h"

namespace troupe::actors {

// session:write on the node of that session, if it exists.
m::result<void> permit_session(const std::string& id, const asking& who);

template <>
struct command_rule<m::SessionCreate> {
  static m::result<void> validate(m::SessionCreate& command, const router::settling& here);
  static m::result<void> permit(const m::SessionCreate& command, const m::RequestContext& context,
                                const asking& who);
  static bool route(m::Propose& request, router::router_state& router);
};

template <>
struct command_rule<m::SessionDestroy> {
  static m::result<void> validate(m::SessionDestroy& command, const router::settling& here);
  static m::result<void> permit(const m::SessionDestroy& command, const m::RequestContext& context,
                                const asking& who);
  static bool route(m::Propose& request, router::router_state& router);
};

}  // namespace troupe::actors
