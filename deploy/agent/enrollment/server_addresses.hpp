// The gossip addresses of the servers that an enrolled agent last knew. A join token names only
// those of its day, so the agent would otherwise depend on them for every restart.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

// Whether this agent takes its peers from the servers rather than from an operator's retry_join.
bool remembers_servers(const agent_config& config);

// `configured`, then those of the file that it lacks.
std::vector<std::string> with_remembered_servers(std::vector<std::string> configured,
                                                 const std::filesystem::path& file);

}  // namespace troupe::agent
