// The writes of the CA and of node enrollment: validation, permissions and routing.
#pragma once

#include "actors/rpc/router/settling.hpp"
#include "actors/rpc/writes.hpp"
#include "messages/ca/revocation.pb.h"

namespace troupe::actors {

template <>
struct command_rule<m::CaRootSet> : for_servers_only {};

template <>
struct command_rule<m::CaUpdate> : for_servers_only {
  // Logs a rotation on the leader.
  static bool route(m::Propose& request, router::router_state& router);
};

template <>
struct command_rule<m::JoinTokenUse> : for_servers_only {};

// The permission that creating a join token needs.
template <>
struct command_rule<m::JoinTokenRevoke> : needs_write<resource::acl> {
  static m::result<void> validate(m::JoinTokenRevoke& command, const router::settling& here) {
    command.set_now_ns(here.unix_now_ns ? here.unix_now_ns() : 0);
    return {};
  }
};

}  // namespace troupe::actors
