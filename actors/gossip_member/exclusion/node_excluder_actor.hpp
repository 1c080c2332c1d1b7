// On the leader: takes the observers' reports, and keeps the catalog's exclusions in line with the
// verdicts.
#pragma once

#include <optional>

#include <caf/fwd.hpp>

#include "actors/gossip_member/interface.hpp"
#include "actors/raft_peer/interface.hpp"
#include "messages/gossip/exclusion_timing.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::actors::gossip::exclusion {

struct node_excluder_needs {
  // Unset: the setting is off, and it only removes another leader's exclusions.
  std::optional<messages::exclusion_timing> timing;
  const storage::environment* state = nullptr;
  raft_peer_actor raft_peer;
  state_machine_actor state_machine;
  gossip_member_actor pool;
};

node_excluder_actor spawn_node_excluder(caf::actor_system& system, node_excluder_needs needs);

}  // namespace troupe::actors::gossip::exclusion
