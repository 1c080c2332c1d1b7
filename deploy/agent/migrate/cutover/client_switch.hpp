// `migrate switch`: changes the program of one client's unit.
#pragma once

#include <chrono>
#include <string>

#include "deploy/agent/migrate/cutover/move_plan.hpp"
#include "gateway/cli/command_context.hpp"

namespace troupe::agent::migrate {

struct switch_options {
  std::string unit = "consul";
  agent_program target = agent_program::troupe;
  std::chrono::nanoseconds timeout = std::chrono::minutes{1};
  bool has_address = false;  // the operator has named the agent's API
  bool is_dry_run = false;
  bool force = false;
};

// If the new program does not reach a server, the old one runs again. A check that is not passed
// fails with errc::conflict.
messages::result<void> switch_client(const gateway::cli::command_context& ctx,
                                     const switch_options& options);

}  // namespace troupe::agent::migrate
