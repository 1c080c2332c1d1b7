// The actor that expires keys.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/cluster/raft.pb.h"
#include "messages/kv/kv.pb.h"

namespace troupe::actors {

// Deletes the keys whose time is over, on the leader alone.
using key_expirer_actor = caf::typed_actor<
    // From the state machine: a key was given an end.
    caf::reacts_to<m::ChangeSet>>;

}  // namespace troupe::actors
