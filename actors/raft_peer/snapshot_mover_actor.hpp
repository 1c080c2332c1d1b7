// Carries snapshots between the disk and the raft_peer, a piece at a time: reads those that go to
// other servers, writes the one that is being received. Runs on a thread of its own because it
// waits for the disk. Decides nothing, and knows nothing of what stands in a snapshot.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "actors/rpc/interface.hpp"
#include "actors/runtime/actor_state.hpp"
#include "storage/state_machine.hpp"

namespace troupe::actors::raft {

using snapshot_mover_actor = caf::typed_actor<
    // Fails with errc::unavailable if there is no snapshot, or errc::io.
    caf::replies_to<m::ReadSnapshotPiece>::with<m::SnapshotPiece>,
    // Not durable yet: adopting the whole file makes it so. Fails with errc::io.
    caf::replies_to<m::StoreSnapshotPiece>::with<m::SnapshotPieceStored>>;

struct snapshot_mover_state : actor_state<snapshot_mover_actor> {
  using actor_state::actor_state;

  // `take_snapshot` replaces one that is found damaged.
  snapshot_mover_actor::behavior_type start(std::shared_ptr<storage::state_machine> machine,
                                            std::function<void()> take_snapshot);

  static inline const char* name = "snapshot_mover";

 private:
  struct closes_file {
    void operator()(const int* file) const;
  };
  using file = std::unique_ptr<int, closes_file>;
  struct sending {
    file opened;
    storage::snapshot_file snapshot;
    std::chrono::steady_clock::time_point used;
  };

  caf::result<m::SnapshotPiece> on_read(const m::ReadSnapshotPiece& request);
  caf::result<m::SnapshotPieceStored> on_store(const m::StoreSnapshotPiece& request);
  messages::result<sending*> open_newest(const std::string& server);
  messages::result<void> verify_before_sending(const storage::snapshot_file& snapshot);
  void close_unused();
  void arm_timer();
  void drop_received();

  std::shared_ptr<storage::state_machine> machine_;
  std::map<std::string, sending> sending_;  // by the server it goes to
  file receiving_;
  std::chrono::steady_clock::time_point received_at_;
  timer sweep_{*self_, [this] { close_unused(); }};
  std::function<void()> take_snapshot_;
  std::filesystem::path verified_;
  std::chrono::steady_clock::time_point verified_at_;
};

}  // namespace troupe::actors::raft
