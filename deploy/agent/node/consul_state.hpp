// A data directory that a Consul server has used.
#pragma once

#include <filesystem>
#include <string>

#include "messages/result.hpp"

namespace troupe::agent {

// Beside Consul's Raft state, a new server needs a snapshot that is at least as recent, or it would
// start with less data and say nothing. `is_new` overrides what the directory's files suggest.
messages::result<void> check_consul_state(const std::filesystem::path& data_dir,
                                          const std::string& snapshot, bool is_new = false);

// Once the snapshot has taken its place, so that Consul cannot start by accident: a file takes the
// folder's name.
messages::result<void> set_consul_state_aside(const std::filesystem::path& data_dir);

}  // namespace troupe::agent
