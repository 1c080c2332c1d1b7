// The host's processes, from /proc, and their parent-child relations.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include <sys/types.h>

namespace troupe::gateway::cli {

struct process_row {
  pid_t pid = 0;
  pid_t parent = 0;
  pid_t group = 0;
  pid_t session = 0;
};

// The content of /proc/PID/stat. Pure.
std::optional<process_row> parse_process_stat(std::string_view text);

// `roots` and all of their descendants. Pure.
std::vector<process_row> with_descendants(std::vector<process_row> roots,
                                          const std::vector<process_row>& table);

// Empty if /proc is not mounted, or belongs to another PID namespace.
std::vector<process_row> read_process_table();

}  // namespace troupe::gateway::cli
