// The writes of prepared queries: validation, permissions and routing.
#pragma once

#include "actors/rpc/writes.hpp"
#include "messages/prepared_query/query.pb.h"

namespace troupe::actors {

template <>
struct command_rule<m::PreparedQuerySet> {
  static m::result<void> validate(m::PreparedQuerySet& command, const router::settling& here);
  static m::result<void> permit(const m::PreparedQuerySet& command,
                                const m::RequestContext& context, const asking& who);
};

template <>
struct command_rule<m::PreparedQueryDelete> {
  static m::result<void> validate(m::PreparedQueryDelete& command, const router::settling& here);
  static m::result<void> permit(const m::PreparedQueryDelete& command,
                                const m::RequestContext& context, const asking& who);
};

}  // namespace troupe::actors
