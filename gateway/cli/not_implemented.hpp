// Consul's commands that this program does not have.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::gateway::cli {

struct missing_command {
  std::string_view name;    // a command, or a group with all of its subcommands
  std::string_view advice;  // why, or what to use instead; $0 is the program's name
};

std::span<const missing_command> missing_commands();

// The one that the first words name; null if there is none.
const missing_command* find_missing_command(const std::vector<std::string>& words);

}  // namespace troupe::gateway::cli
