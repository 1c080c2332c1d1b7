// Whether this user could start an agent on the data directory. Another agent may be running there,
// so nothing is locked or written, and the log and the state are not opened.
#pragma once

#include <filesystem>
#include <set>
#include <string>

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

// Only the files that a start needs: the directory may also hold lost+found, or an operator's.
messages::result<void> check_data_files(const agent_config& config);

// Of the services that were registered through the API.
messages::result<std::set<std::string>> stored_service_ids(const std::filesystem::path& data_dir);

}  // namespace troupe::agent
