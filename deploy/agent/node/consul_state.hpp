// A data directory that a Consul server has used.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>

#include "messages/result.hpp"

namespace troupe::agent {

// Differs after any write to Consul's Raft log, whatever its format. Empty: there is no log.
std::string consul_log_stamp(const std::filesystem::path& data_dir);

// Adds a comment to a snapshot's first bytes, which says that every server has stopped by now, and
// none has committed more. Consul still restores it.
inline constexpr std::size_t gzip_header_bytes = 10;
std::string mark_as_final(std::string gzip_header, std::int64_t unix_now_ns);

// Beside Consul's Raft state, a new server needs a snapshot that is at least as recent, or it would
// start with less data and say nothing. `is_new` overrides what the directory's files suggest.
messages::result<void> check_consul_state(const std::filesystem::path& data_dir,
                                          const std::string& snapshot, bool is_new = false);

// Once the snapshot has taken its place, so that Consul cannot start by accident: a file takes the
// folder's name.
messages::result<void> set_consul_state_aside(const std::filesystem::path& data_dir);

}  // namespace troupe::agent
