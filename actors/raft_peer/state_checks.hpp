// This server's part in comparing states, shared by the state machine, the thread that hashes and
// the raft_peer that reports to the leader. The leader's part is
// actors/cluster/autopilot/state_check_core.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "actors/runtime/latest.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/cluster/raft.pb.h"
#include "storage/state_machine.hpp"

namespace caf {
class actor_system;
}

namespace troupe::actors::raft {

struct state_checks {
  std::string server_id;
  std::uint64_t process = 0;  // as in RaftStatus
  // Stops serving at once, and has the data fetched from the leader. Null in tests of one actor.
  std::function<void(const std::string& reason)> refetch;

  std::atomic<std::uint64_t> committed_cluster_id{0};
  latest<messages::StateHash> hash;
  std::atomic<bool> is_hashing{false};
  std::atomic<bool> is_cancelled{false};

  bool must_refetch(const messages::StateVerdict& verdict) const;
};

// Hashes the state of this moment on a thread of its own, unless one is at work already. Called on
// the state machine's thread, between two batches.
void start_hashing(const node_context& node, const std::shared_ptr<state_checks>& checks,
                   const std::shared_ptr<storage::state_machine>& machine);

}  // namespace troupe::actors::raft
