// The writes of the key/value store: validation, permissions and routing.
#pragma once

#include "actors/rpc/writes.hpp"

namespace troupe::actors {

template <>
struct command_rule<m::KvWrite> {
  static m::result<void> validate(m::KvWrite& command, const router::settling& here);
  static m::result<void> permit(const m::KvWrite& command, const m::RequestContext& context,
                                const asking& who);
  static agent_scope scope(const m::KvWrite& command, const m::OtherNode& agent);
  // Lock delays follow the leader's clock.
  static bool route(m::Propose& request, router::router_state& router);
};

template <>
struct command_rule<m::ReapTombstones> : for_servers_only {};

template <>
struct command_rule<m::KvApply> {
  static m::result<void> validate(m::KvApply& command, const router::settling& here);
  static m::result<void> permit(const m::KvApply& command, const m::RequestContext& context,
                                const asking& who);
};

template <>
struct command_rule<m::KvResolve> {
  static m::result<void> validate(m::KvResolve& command, const router::settling& here);
  static m::result<void> permit(const m::KvResolve& command, const m::RequestContext& context,
                                const asking& who);
};

template <>
struct command_rule<m::KvTrackingWrite> {
  static m::result<void> validate(m::KvTrackingWrite& command, const router::settling& here);
  static m::result<void> permit(const m::KvTrackingWrite& command, const m::RequestContext& context,
                                const asking& who);
};

template <>
struct command_rule<m::KvQuotaWrite> {
  static m::result<void> validate(m::KvQuotaWrite& command, const router::settling& here);
  static m::result<void> permit(const m::KvQuotaWrite& command, const m::RequestContext& context,
                                const asking& who);
};

template <>
struct command_rule<m::KvHistoryTrim> : for_servers_only {};

}  // namespace troupe::actors
