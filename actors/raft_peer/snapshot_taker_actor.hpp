// Takes snapshots and frees disk space, beside the state machine's own work. Decides nothing.
#pragma once

#include <memory>

#include "actors/raft_peer/interface.hpp"
#include "actors/runtime/node_context.hpp"
#include "storage/state_machine.hpp"

namespace troupe::actors::raft {

// Each responds once the log has been cut too.
using snapshot_taker_actor =
    caf::typed_actor<caf::replies_to<m::TakeSnapshot>::with<m::SnapshotTaken>,
                     caf::replies_to<m::ReclaimSpace>::with<m::SpaceReclaimed>>;

// On a thread of its own.
snapshot_taker_actor spawn_snapshot_taker(const node_context& node,
                                          const std::shared_ptr<storage::state_machine>& machine,
                                          const log_writer_actor& log_writer);

}  // namespace troupe::actors::raft
