// manual: prints a page or a section of the built-in manual.
#pragma once

#include "gateway/cli/command.hpp"

namespace troupe::gateway::cli {

command manual_command();

}  // namespace troupe::gateway::cli
