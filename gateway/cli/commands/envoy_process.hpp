// Starts Envoy in place of this process.
#pragma once

#include <string>
#include <vector>

#include "gateway/cli/commands/envoy_flags.hpp"

namespace troupe::gateway::cli {

// Its path, after a check of its version unless that is turned off.
messages::result<std::string> find_envoy(const envoy_flags& given);

// Returns only if it fails. The bootstrap holds the token, so it is passed in memory.
messages::failure exec_envoy(const std::string& binary, const std::string& bootstrap,
                             const std::vector<std::string>& arguments);

}  // namespace troupe::gateway::cli
