// The help of all commands as JSON, from which deploy/reference/commands.py writes the reference.
#pragma once

#include <string>
#include <vector>

#include "gateway/cli/command.hpp"

namespace troupe::gateway::cli {

std::string help_as_json(const std::vector<command>& commands, const terminal& with);

}  // namespace troupe::gateway::cli
