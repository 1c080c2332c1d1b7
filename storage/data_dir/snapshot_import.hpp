// Makes a new server the only voter of a new cluster, whose state is an operator's snapshot. The
// log starts after that state, so no server ever applies, or serves, a part of it.
#pragma once

#include <cstdint>
#include <string_view>

#include "messages/cluster/raft.pb.h"
#include "storage/archive/archive.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::storage {

// The restore ID of an import from Consul, which continues its state instead of going back.
inline constexpr std::string_view migration_restore_id = "migration";

// Only for a server_storage that is_new: from here on, its log and state count as scratch.
messages::result<void> request_import(const data_directory& directory);

// Whether an import was requested and has not finished. If so, removes what it has written.
messages::result<bool> reset_pending_import(const data_directory& directory);

struct imported_cluster {
  std::uint64_t id = 0;
  messages::RaftServer only_voter;
};

// After request_import(). The log and state must be empty and closed.
messages::result<void> import_snapshot(const data_directory& directory, archive_reader& file,
                                       const imported_cluster& cluster, std::int64_t unix_now_ns,
                                       bool is_from_consul);

}  // namespace troupe::storage
