// Writes an exported state where Consul reads it.
#pragma once

#include <filesystem>
#include <string>

#include "deploy/agent/migrate/export/exporter.hpp"

namespace troupe::agent::migrate {

// For `consul snapshot restore`. It replaces no other file.
messages::result<void> write_consul_snapshot(const exported_state& state, const std::string& file);

// Writes Consul's Raft state into a stopped server's data directory, and moves troupe's aside.
// Returns where to; empty: it had none. It can be repeated until Consul has started there.
messages::result<std::string> write_consul_directory(const exported_state& state,
                                                     const std::filesystem::path& path);
// Where that would move the earlier state.
std::filesystem::path next_export_folder(const std::filesystem::path& data_dir);

// Gives it to the owner of its folder, since root may act for the agent's user.
messages::result<void> adopt_owner(const std::filesystem::path& path);
messages::result<void> move_durably(const std::filesystem::path& from,
                                    const std::filesystem::path& to);

}  // namespace troupe::agent::migrate
