// `migrate save`: stops a datacenter's servers around its last snapshot.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "gateway/cli/command_context.hpp"

namespace troupe::agent::migrate {

struct save_options {
  std::string file;
  std::string stop_command;  // empty: the operator stops the servers
  std::chrono::nanoseconds timeout = std::chrono::minutes{10};  // for each step
  std::function<messages::result<void>()> check;                // before any server stops
};

// The client names the leader's agent. On success all servers have stopped, and the file has every
// acknowledged write. After a failure there is no file.
messages::result<void> save_final_snapshot(const gateway::cli::command_context& ctx,
                                           const save_options& options);

}  // namespace troupe::agent::migrate
