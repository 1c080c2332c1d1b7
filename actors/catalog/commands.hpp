// The writes of the catalog: validation, permissions and routing.
#pragma once

#include "actors/rpc/writes.hpp"
#include "messages/catalog/coordinate.pb.h"

namespace troupe::actors {

template <>
struct command_rule<m::RegisterRequest> {
  static m::result<void> validate(m::RegisterRequest& command, const router::settling& here);
  static m::result<void> permit(const m::RegisterRequest& command, const m::RequestContext& context,
                                const asking& who);
  static agent_scope scope(const m::RegisterRequest& command, const m::OtherNode& agent);
};

template <>
struct command_rule<m::Registrations> {
  static m::result<void> validate(m::Registrations& command, const router::settling& here);
  static m::result<void> permit(const m::Registrations& command, const m::RequestContext& context,
                                const asking& who);
  static agent_scope scope(const m::Registrations& command, const m::OtherNode& agent);
};

template <>
struct command_rule<m::DeregisterRequest> {
  static m::result<void> validate(m::DeregisterRequest& command, const router::settling& here);
  static m::result<void> permit(const m::DeregisterRequest& command,
                                const m::RequestContext& context, const asking& who);
  static agent_scope scope(const m::DeregisterRequest& command, const m::OtherNode& agent);
  // An agent that may not read its rows has no other way to learn that it can stop retrying.
  static early_response<m::CommandResult> refuse(const m::DeregisterRequest& command,
                                                 const m::RequestContext& context,
                                                 const asking& who);
};

template <>
struct command_rule<m::AssignVirtualIps> : needs_write<resource::mesh> {
  static m::result<void> validate(m::AssignVirtualIps& command, const router::settling& here);
};

template <>
struct command_rule<m::CoordinateUpdates> : for_servers_only {};

}  // namespace troupe::actors
