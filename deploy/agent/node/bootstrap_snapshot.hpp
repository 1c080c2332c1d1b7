// The start of a new cluster from a snapshot. actors/cluster/servers/first_servers.hpp chooses the
// one server that imports it.
#pragma once

#include <functional>
#include <string>

#include "deploy/agent/config/agent_config.hpp"
#include "storage/data_dir/server_storage.hpp"

namespace troupe::agent {

// As storage::open_server_storage(). A new server verifies its bootstrap_snapshot and sets
// `config.snapshot_digest`. It imports the file if it bootstraps alone or was chosen.
messages::result<storage::server_storage> open_or_import(const storage::data_directory& directory,
                                                         agent_config& config,
                                                         const std::string& id);

// For check_consul_state(), which cannot tell whether an encrypted snapshot is outdated.
inline std::string comparable_snapshot(const agent_config& config) {
  const auto& given = config.source.bootstrap_snapshot();
  return given.filter().empty() ? given.path() : "";
}

// For server_keeper_needs::import_snapshot.
std::function<void()> snapshot_importer(const storage::data_directory& directory,
                                        const agent_config& config);

}  // namespace troupe::agent
