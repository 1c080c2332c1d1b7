// Deletes the keys of the store whose time is over, as the leader only (expiry_core): through the
// log, each at the index that it had when its end had come. Whoever wrote it since keeps it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include <caf/actor_system.hpp>

#include "actors/cluster_view/state_space.hpp"
#include "actors/kv_shard/interface.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/rpc/hold_timeout.hpp"
#include "messages/limits.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::actors::expiry {

struct key_expirer_needs {
  const storage::environment* state = nullptr;  // outlives the actor
  raft_peer_actor raft_peer;
  state_machine_actor state_machine;
  std::function<std::int64_t()> unix_now_ns;
  const state_space* space = nullptr;  // outlives the actor; null: the state has no limit
  std::chrono::nanoseconds hold_timeout = actors::hold_timeout();  // the raft_peer's
};

key_expirer_actor spawn_key_expirer(caf::actor_system& system, key_expirer_needs needs);

}  // namespace troupe::actors::expiry
