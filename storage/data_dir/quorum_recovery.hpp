// Replaces the Raft configuration of a stopped server, after a majority of servers was lost.
#pragma once

#include <cstdint>

#include "messages/cluster/raft.pb.h"
#include "messages/result.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/data_dir/server_storage.hpp"

namespace troupe::storage {

// The newest one in the log, committed or not, as Raft uses it.
messages::RaftConfiguration latest_configuration(const server_storage& server);

// Appends `servers` to the log. Once they elect a leader, every entry in its log is committed,
// including those whose outcome was unknown. Every listed server needs the same call. It may be
// repeated, also with other servers, until a leader has been elected.
messages::result<void> recover_quorum(const data_directory& directory, server_storage& server,
                                      messages::RaftConfiguration servers,
                                      std::int64_t unix_now_ms);

// The time in the last entry, in Unix milliseconds; 0: unknown.
std::int64_t last_write_ms(const log_view& log);

// Whether a recovery has reduced several voters to this one, and none has been added since. The
// empty file lost-voters records that; this removes it once it is outdated.
bool check_lost_voters(const std::filesystem::path& directory,
                       const std::filesystem::path& identity_file);

}  // namespace troupe::storage
