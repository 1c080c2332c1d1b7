// Makes the Raft log and the hard state durable. Owns the stored log and is the only one that
// writes it; runs on a thread of its own because it waits for the disk. Decides nothing.
//
// A write that fails ends the process: a failed sync is never tried again, and a server that cannot
// remember must neither vote nor acknowledge.
#pragma once

#include <memory>
#include <vector>

#include "actors/cluster_view/state_space.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/raft_peer/snapshot_rules.hpp"
#include "actors/runtime/actor_state.hpp"
#include "storage/log/raft_log.hpp"

namespace troupe::actors::raft {

struct log_writer_state : actor_state<log_writer_actor> {
  using actor_state::actor_state;

  log_writer_actor::behavior_type start(std::shared_ptr<storage::raft_log> log,
                                        std::shared_ptr<const current_snapshot_rules> rules);

  static inline const char* name = "log_writer";

 private:
  m::LogPersisted on_append(m::AppendToLog& write);
  void on_compact(const m::CompactLog& request);
  m::LogReset on_reset(const m::ResetLog& request);

  std::shared_ptr<storage::raft_log> log_;
  std::shared_ptr<const current_snapshot_rules> rules_;
  std::uint64_t needed_from_ = 0;     // as of the last write
  std::vector<m::LogEntry> entries_;  // of the write under way
};

}  // namespace troupe::actors::raft
