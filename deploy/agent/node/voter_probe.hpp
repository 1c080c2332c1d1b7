// Whether the other voters of a stopped server still run their cluster.
#pragma once

#include <string>

#include "messages/cluster/raft.pb.h"

namespace troupe::agent {

// A voter that accepts a connection counts, unless it reports that it has no data. Blocks.
bool has_running_quorum(const messages::RaftConfiguration& servers, const std::string& data_dir,
                        const std::string& own_id);

}  // namespace troupe::agent
