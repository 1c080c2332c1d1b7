// The command line: finds the command that the words name and runs it.
#pragma once

#include <string>
#include <vector>

#include "gateway/cli/command.hpp"

namespace troupe::gateway::cli {

// `own` are the caller's own commands (agent, validate). Returns the exit code: 127 for an unknown
// command or none, 1 for a group without a subcommand or a Consul command that is not implemented.
int run(const std::vector<std::string>& args, std::vector<command> own, const terminal& with);

// Standard input, output and error of a program that was called as `called_as`: argv[0].
terminal process_terminal(std::string_view called_as);

}  // namespace troupe::gateway::cli
