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

}  // namespace troupe::agent::migrate
