// The replicators. Each runs on every server and is active on the leader.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <caf/fwd.hpp>

#include "actors/raft_peer/interface.hpp"
#include "actors/replication/status_board.hpp"
#include "actors/runtime/latest.hpp"
#include "messages/cluster/link.pb.h"

namespace troupe::actors::replication {

using replicator_actor = caf::typed_actor<
    // From the raft_peer.
    caf::reacts_to<m::LeadershipChanged>,
    // From the state machine: the local state was replaced.
    caf::reacts_to<m::ChangeSet>,
    // INTERNAL: the next round or status update is due.
    caf::reacts_to<m::ReplicationTick>>;

struct replicator_needs {
  std::string source;  // datacenters; one of the two is this server's
  std::string destination;
  std::function<std::string()> token;  // presented to the other datacenter
  std::function<std::int64_t()> unix_now_ns;
  std::shared_ptr<status_board> board;
  router_actor router;
  raft_peer_actor raft_peer;
  state_machine_actor state_machine;
};

replicator_actor spawn_kv_replicator(caf::actor_system& system, const replicator_needs& needs,
                                     const std::string& prefix);

replicator_actor spawn_entry_replicator(caf::actor_system& system, replicator_needs needs);

// Keeps the local CA under the primary's root, so that services of both trust each other.
replicator_actor spawn_authority_follower(caf::actor_system& system, replicator_needs needs);

struct acl_replication_options {
  // Unset: only in a datacenter of 0.10.0 or earlier, which always replicated tokens.
  std::optional<bool> token_replication;
  std::shared_ptr<latest<m::AclReplication>> report;  // for /v1/acl/replication
};
replicator_actor spawn_acl_replicator(caf::actor_system& system, replicator_needs needs,
                                      acl_replication_options options);

}  // namespace troupe::actors::replication
