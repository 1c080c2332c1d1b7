// manual: prints a page or a section of the built-in manual.
#pragma once

#include "gateway/cli/command.hpp"

namespace troupe::gateway::cli {

command manual_command();

// The pages that the contents link to, without ".md".
std::vector<std::string> manual_pages();

}  // namespace troupe::gateway::cli
