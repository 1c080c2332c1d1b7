// Consul's raft/peers.json: the servers that a cluster continues with after a quorum loss.
#pragma once

#include <string>

#include "messages/cluster/raft.pb.h"
#include "messages/result.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/data_dir/server_storage.hpp"

namespace troupe::agent {

// The list must name `own_id`. Failures name the file and the entry.
messages::result<messages::RaftConfiguration> read_peers_file(const std::string& path,
                                                              const std::string& own_id);

// At a server's start: applies and deletes the file, if it is there.
messages::result<void> recover_from_peers_file(const storage::data_directory& directory,
                                               storage::server_storage& server,
                                               const std::string& own_id);

}  // namespace troupe::agent
