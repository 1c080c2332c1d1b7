// Replaces a log that recovery has refused by one that starts after a verified state, with the
// entries that are still intact.
#pragma once

#include <cstdint>
#include <vector>

#include "messages/cluster/raft.pb.h"
#include "storage/log/log_files.hpp"
#include "storage/log/log_view.hpp"
#include "storage/log/raft_log.hpp"

namespace troupe::storage {

struct log_repair {
  log_position state;
  std::vector<messages::LogEntry> entries;  // after the state
  messages::HardState hard_state;           // refilling, unless the repair is lossless
  bool is_lossless = false;                 // no acknowledged entry or vote is missing
  std::uint64_t segment = 0;                // of the new log
  std::uint64_t batch = 0;
  std::uint64_t dropped = 0;  // entries known to have followed; the damage may hide more

  std::uint64_t last_index() const { return state.index.value + entries.size(); }
};

// Changes nothing. `state` is the last entry that this server's state has applied; 0: there is
// none.
messages::result<log_repair> plan_log_repair(log_files& files, log_position state,
                                             const raft_log_options& options = {});
// Atomic. The state must be in a durable snapshot. The next raft_log::open() deletes the old
// segments.
messages::result<void> repair_log(log_files& files, const log_repair& repair);

}  // namespace troupe::storage
