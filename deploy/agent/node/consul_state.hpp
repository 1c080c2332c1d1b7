// A data directory that a Consul server has used.
#pragma once

#include <filesystem>
#include <system_error>

#include <fmt/format.h>

#include "messages/result.hpp"

namespace troupe::agent {

// Beside the state of a Consul server one of ours would start without a single key, and say
// nothing.
inline messages::result<void> refuse_consuls_state(const std::filesystem::path& data_dir) {
  const auto theirs = data_dir / "raft";
  std::error_code ignored;
  const bool is_consuls = std::filesystem::exists(theirs / "raft.db", ignored) ||
                          std::filesystem::exists(theirs / "wal", ignored) ||
                          std::filesystem::exists(theirs / "snapshots", ignored);
  if (!is_consuls || std::filesystem::exists(data_dir / "log", ignored))
    return {};
  return messages::failure{
      messages::errc::conflict,
      fmt::format(
          "{} holds the state of a Consul server, which only Consul can read: run `consul snapshot "
          "save` there, move that directory away, and start with -bootstrap-snapshot=FILE",
          theirs.string())};
}

}  // namespace troupe::agent
