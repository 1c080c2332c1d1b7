// The actor `acl_replicator`: keeps the policies, roles and tokens that are for all datacenters as
// the primary one has them. On every server of another datacenter; the leader's is at work.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <caf/fwd.hpp>

#include "actors/interfaces.hpp"
#include "actors/runtime/latest.hpp"
#include "messages/link.pb.h"

namespace troupe::actors::replication {

using acl_replicator_actor = caf::typed_actor<
    // From the raft_peer.
    caf::reacts_to<m::LeadershipChanged>,
    // From the state machine: the state here is another one, and may lack what was copied.
    caf::reacts_to<m::ChangeSet>,
    // INTERNAL: it is time for another try.
    caf::reacts_to<m::ReplicationTick>>;

struct acl_replicator_needs {
  std::string primary;                 // the datacenter
  std::function<std::string()> token;  // with acl:read there, or acl:write to replicate tokens
  std::function<std::int64_t()> unix_now_ns;
  std::shared_ptr<latest<m::AclReplication>> report;  // how far it is, for whoever is asked
  router_actor router;
  raft_peer_actor raft_peer;
  state_machine_actor state_machine = {};
  // Unset: only in a datacenter of 0.10.0 or earlier, which always replicated tokens.
  std::optional<bool> token_replication = {};
};

acl_replicator_actor spawn_acl_replicator(caf::actor_system& system, acl_replicator_needs needs);

}  // namespace troupe::actors::replication
