// Opens and describes a stopped server's data directory, for the data-dir commands.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include <sys/stat.h>

#include "gateway/cli/command_context.hpp"
#include "storage/data_dir/working_copy.hpp"

namespace troupe::agent {

// The first of a server's Raft files that exists.
messages::result<struct ::stat> find_raft_data(const std::filesystem::path& path);
// Its lock keeps the server from starting meanwhile.
messages::result<storage::data_directory> lock_stopped_server(const std::filesystem::path& path);
messages::result<std::unique_ptr<storage::working_copy>> open_temporary_copy(
    const storage::data_directory& directory, const gateway::cli::terminal& with);

std::string stored_node_id(const std::filesystem::path& path);
bool has_complete_log(const storage::server_storage& server);
void print_storage_warnings(const storage::server_storage& server,
                            const gateway::cli::terminal& with);
std::string server_table(const messages::RaftConfiguration& servers);
std::string describe_server(const storage::data_directory& directory,
                            const storage::server_storage& server);

}  // namespace troupe::agent
