// The commands that need the agent's own code or that of its storage: agent, validate, secure,
// snapshot, debug, data-dir, connect proxy, migrate, sync.
#pragma once

#include <vector>

#include "gateway/cli/command.hpp"

namespace troupe::agent {

std::vector<gateway::cli::command> commands();
std::vector<gateway::cli::command> secure_commands();    // a part of them
std::vector<gateway::cli::command> snapshot_commands();  // another one
std::vector<gateway::cli::command> debug_commands();     // and another
std::vector<gateway::cli::command> data_dir_commands();
std::vector<gateway::cli::command> proxy_commands();
std::vector<gateway::cli::command> migrate_commands();
std::vector<gateway::cli::command> cutover_commands();
gateway::cli::command sidecar_host_command();
gateway::cli::command sync_kubernetes_command();

// Writes a snapshot of a stopped server. Returns the line that reports it.
messages::result<std::string> export_data_directory(const std::string& path,
                                                    const std::string& file, bool salvage,
                                                    const gateway::cli::terminal& with);

}  // namespace troupe::agent
