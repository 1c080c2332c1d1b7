// The end of a stopped Consul server's Raft log, which is a BoltDB file.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

namespace troupe::agent {

struct consul_log_end {
  std::uint64_t index = 0;  // 0: the log is empty
  std::uint64_t term = 0;
  std::int64_t appended_at_ns = 0;  // by the clock of that term's leader
};

// Unset: the file cannot be read.
std::optional<consul_log_end> read_consul_log_end(const std::filesystem::path& file);

}  // namespace troupe::agent
