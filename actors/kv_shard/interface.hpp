// The actor that expires keys.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/cluster/raft.pb.h"
#include "messages/kv/kv.pb.h"

namespace troupe::actors {

// Deletes the keys whose time is over, on the leader alone.
using key_expirer_actor = caf::typed_actor<
    // From the raft_peer.
    caf::reacts_to<m::LeadershipChanged>,
    // From the state machine: a key was given an end.
    caf::reacts_to<m::ChangeSet>,
    // INTERNAL: the end of a key has come, or a retry is due.
    caf::reacts_to<m::ExpiryTick>>;

}  // namespace troupe::actors
