// Completes what an argument or a flag's value names: keys, services and pages of the manual.
#pragma once

#include <string>
#include <vector>

#include "gateway/cli/command.hpp"

namespace troupe::gateway::cli {

// Candidates for the word `last`, which follows `words` and the command's name. Queries the agent
// that those words or the environment name, briefly. Any failure gives no candidates.
std::vector<std::string> names_for(const command& what, const messages::go_flags& flags,
                                   const std::vector<std::string>& words, const std::string& last);

}  // namespace troupe::gateway::cli
