// The writes of intentions: validation, permissions and routing.
#pragma once

#include "actors/rpc/writes.hpp"
#include "messages/mesh/intention_commands.pb.h"

namespace troupe::actors {

template <>
struct command_rule<m::IntentionWrite> {
  static m::result<void> validate(m::IntentionWrite& command, const router::settling& here);
  static m::result<void> permit(const m::IntentionWrite& command, const m::RequestContext& context,
                                const asking& who);
  static bool is_for_the_primary(const m::IntentionWrite& /*command*/,
                                 const router::router_state& /*router*/) {
    return true;
  }
};

// Observed connections stay in the datacenter of their destination.
template <>
struct command_rule<m::ConnectionsObserved> {
  static m::result<void> validate(m::ConnectionsObserved& command, const router::settling& here);
  static m::result<void> permit(const m::ConnectionsObserved& command,
                                const m::RequestContext& context, const asking& who);
};

template <>
struct command_rule<m::ObservedConnectionsClear> : not_validated {
  static m::result<void> permit(const m::ObservedConnectionsClear& command,
                                const m::RequestContext& context, const asking& who);
};

}  // namespace troupe::actors
