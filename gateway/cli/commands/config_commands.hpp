// What other commands use of the config commands.
#pragma once

#include <string>

#include "gateway/cli/command_context.hpp"

namespace troupe::gateway::cli {

// `config copy`. Returns the exit code.
int copy_config_entries(const command_context& ctx, const std::string& source);

}  // namespace troupe::gateway::cli
