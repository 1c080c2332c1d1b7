// Makes the sessions that replicate the catalog between peers: see sync/README.md.
#pragma once

#include <string>

#include <caf/fwd.hpp>

#include "actors/cluster_view/key_watchers.hpp"
#include "actors/peering/sync_session.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/runtime/io_thread.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::actors::peering {

// What the pointers refer to outlives the I/O thread.
struct sync_needs {
  io_thread* home = nullptr;  // the thread of the peering connections
  const storage::environment* state = nullptr;
  key_watchers* catalog_followers = nullptr;
  state_machine_actor state_machine;  // for change notifications
  // Takes the imports directly, not through a router: in order, and only while this server leads.
  raft_peer_actor raft_peer;
  std::string datacenter;
};

// May be called on any thread. The factory and its sessions are used on `home` only. They share
// an actor, which exits with the last session: destroy all before `home` stops.
// The factory's Peering needs `id`, `name` and `peer`.
sync_factory make_sync_factory(caf::actor_system& system, sync_needs needs);

}  // namespace troupe::actors::peering
