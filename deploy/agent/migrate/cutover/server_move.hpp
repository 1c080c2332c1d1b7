// `migrate servers` and `migrate abort`: runs the steps of a move on a datacenter's servers. It
// keeps no state: each server records its own.
#pragma once

#include <string>
#include <vector>

#include "deploy/agent/migrate/cutover/step_call.hpp"
#include "gateway/cli/command_context.hpp"

namespace troupe::agent::migrate {

struct move_options {
  remote_shell shell;
  std::string unit = "consul";
  agent_program target = agent_program::troupe;
  std::vector<std::string> client_flags;  // for each server's own API
  bool is_dry_run = false;
  bool force = false;
  bool accepts_loss = false;
  bool serves_consul = false;
};

// A check that is not passed fails with errc::conflict.
messages::result<void> move_servers(const gateway::cli::command_context& ctx,
                                    const move_options& options);
messages::result<void> abort_move(const gateway::cli::command_context& ctx,
                                  const move_options& options);

}  // namespace troupe::agent::migrate
