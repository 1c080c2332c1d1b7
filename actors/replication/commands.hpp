// The writes of replication between datacenters: validation, permissions and routing.
#pragma once

#include "actors/rpc/writes.hpp"
#include "messages/cluster/replication.pb.h"

namespace troupe::actors {

template <>
struct command_rule<m::ReplicationSourceSet> : not_validated {
  static m::result<void> permit(const m::ReplicationSourceSet& command,
                                const m::RequestContext& context, const asking& who);
  // A replicator that may push keys may also record where they come from.
  static agent_scope scope(const m::ReplicationSourceSet& command, const m::OtherNode& agent);
};

}  // namespace troupe::actors
