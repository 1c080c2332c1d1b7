// The replicators' messages.
#pragma once

#include <type_traits>

#include "actors/rpc/interface.hpp"
#include "messages/cluster/replication.pb.h"

namespace troupe::actors {

using replicator_actor = caf::typed_actor<
    // From the state machine: the local state was replaced.
    caf::reacts_to<m::ChangeSet>,
    // With `sync`. The response is empty.
    caf::replies_to<m::ReplicationStatusQuery>::with<m::ReplicationStatus>>;

template <>
struct handler<answerer::acl_replicator> : std::type_identity<replicator_actor> {};
template <>
struct handler<answerer::entry_replicator> : std::type_identity<replicator_actor> {};

}  // namespace troupe::actors
