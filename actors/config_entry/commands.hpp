// The writes of config entries: validation, permissions and routing.
#pragma once

#include "actors/rpc/writes.hpp"
#include "messages/config_entry/config_entry.pb.h"

namespace troupe::actors {

// By the kind's traits.
m::result<void> authorize_entry(const caller& who, const std::string& kind, const std::string& name,
                                access wanted);
bool may_read_entry(const caller& who, const std::string& kind, const std::string& name);

template <>
struct command_rule<m::ConfigEntrySet> {
  static m::result<void> validate(m::ConfigEntrySet& command, const router::settling& here);
  static m::result<void> permit(const m::ConfigEntrySet& command, const m::RequestContext& context,
                                const asking& who);
  static bool is_for_the_primary(const m::ConfigEntrySet& command,
                                 const router::router_state& router);
  static bool route(m::Propose& request, router::router_state& router);
};

template <>
struct command_rule<m::ConfigEntryDelete> : not_validated {
  static m::result<void> permit(const m::ConfigEntryDelete& command,
                                const m::RequestContext& context, const asking& who);
  static bool is_for_the_primary(const m::ConfigEntryDelete& command,
                                 const router::router_state& router);
  static bool route(m::Propose& request, router::router_state& router);
};

}  // namespace troupe::actors
