// The actor `kv_replicator`: copies the keys under a prefix from one datacenter to another. One for
// each block of the configuration on every server; the leader's is at work.
#pragma once

#include <functional>
#include <string>

#include <caf/fwd.hpp>

#include "actors/interfaces.hpp"
#include "actors/replication/copy_core.hpp"
#include "messages/link.pb.h"

namespace troupe::actors::replication {

using kv_replicator_actor = caf::typed_actor<
    // From the raft_peer.
    caf::reacts_to<m::LeadershipChanged>,
    // From the state machine: the state here is another one, and may lack what was copied.
    caf::reacts_to<m::ChangeSet>,
    // INTERNAL: it is time for another try.
    caf::reacts_to<m::ReplicationTick>>;

struct kv_replicator_needs {
  copy_way way;
  std::function<std::string()> token;  // presented to the other datacenter
  router_actor router;
  raft_peer_actor raft_peer;
  state_machine_actor state_machine = {};
};

kv_replicator_actor spawn_kv_replicator(caf::actor_system& system, kv_replicator_needs needs);

}  // namespace troupe::actors::replication
