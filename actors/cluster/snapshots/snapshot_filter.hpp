// Passes a snapshot through the operator's program, which encrypts or decrypts it.
//
// The invariant: it succeeds only if the program has read all of its input, written something else,
// and exited with 0. So a broken one never passes for a backup, and never displaces an older one.
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "actors/system/nameless_file.hpp"

namespace troupe::actors::snapshots {

struct snapshot_filter {
  std::vector<std::string> command = {};  // empty: there is none
  std::filesystem::path scratch = {};     // for the plaintext, which has no name there
  int cancel_descriptor = -1;
  // Without input or output. 0: it has no limit, and may prompt on the terminal.
  std::chrono::seconds stall_timeout = std::chrono::minutes{5};
};

inline std::vector<std::string> shell_command(const std::string& line) {
  return {"/bin/sh", "-c", line};
}

// Blocks.
messages::result<void> run_filter(const snapshot_filter& filter, const std::filesystem::path& input,
                                  int output);

// None: there is no filter. That fails for a file of age or OpenPGP, and `setting` names the
// remedy.
messages::result<std::optional<nameless_file>> decrypt_snapshot(const snapshot_filter& filter,
                                                                const std::filesystem::path& file,
                                                                const std::string& setting);

}  // namespace troupe::actors::snapshots
