// The file that a snapshot command reads: troupe's own, or a Consul snapshot converted in TMPDIR.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "actors/cluster/snapshots/snapshot_filter.hpp"
#include "actors/system/nameless_file.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"
#include "gateway/cli/command_context.hpp"
#include "storage/consul_snapshot/convert.hpp"

namespace troupe::agent {

struct snapshot_source {
  std::filesystem::path path;  // in troupe's format, unless Consul's servers restore it
  std::optional<actors::nameless_file> temporary;
  std::optional<storage::consul::conversion_report> consul;
};

// Where a Consul snapshot belongs. Another datacenter's is refused.
struct snapshot_target {
  const gateway::cli::api_client* client = nullptr;  // null: anywhere
  std::string renamed_from = {};                     // -from-datacenter
  bool is_restored = false;
  std::optional<std::string> filter = {};  // -filter, which decrypts the file first
};

void add_decrypt_flag(gateway::cli::command_context& ctx, snapshot_target& target);
// Of a -filter flag. Fails if it is empty, as from an unset shell variable.
messages::result<actors::snapshots::snapshot_filter> filter_of_flag(
    const std::optional<std::string>& line);

messages::result<void> download_snapshot(const gateway::cli::api_client& client, int into,
                                         const std::function<void()>& on_progress = nullptr);

// `file` may be a pipe. Prints the progress of a conversion, and its warnings.
messages::result<snapshot_source> open_snapshot_source(const std::string& file,
                                                       const gateway::cli::terminal& with,
                                                       const snapshot_target& target = {});

}  // namespace troupe::agent
