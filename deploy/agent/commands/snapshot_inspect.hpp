// snapshot inspect and decode: what a saved state holds. No agent is asked.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/cli/command.hpp"
#include "gateway/cli/command_context.hpp"

namespace troupe::agent {

using gateway::cli::command;
using gateway::cli::command_context;
using gateway::cli::terminal;

int inspect_snapshot(command_context& ctx);
int decode_snapshot(command_context& ctx);

}  // namespace troupe::agent
