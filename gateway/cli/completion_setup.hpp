// Completion for one user: lines in the files that their shells read at the start.
#pragma once

#include "gateway/cli/command.hpp"

namespace troupe::gateway::cli {

// For bash, zsh and fish, as far as the user has files of theirs. Done twice it is as done once.
// The exit code.
int set_up_completion(const terminal& with);
int take_completion_away(const terminal& with);

command completion_command();

}  // namespace troupe::gateway::cli
