// On the leader: takes the checkers' reports, and writes their results to the catalog.
#pragma once

#include <caf/fwd.hpp>

#include "actors/authorization/authorize.hpp"
#include "actors/external_check/interface.hpp"
#include "actors/raft_peer/interface.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::actors::external {

struct coordinator_needs {
  const storage::environment* state = nullptr;
  raft_peer_actor raft_peer;
  state_machine_actor state_machine;
  access_rules access;  // null: every checker may run every check
};

check_coordinator_actor spawn_check_coordinator(caf::actor_system& system, coordinator_needs needs);

}  // namespace troupe::actors::external
