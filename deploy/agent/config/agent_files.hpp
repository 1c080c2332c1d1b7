// Reads a configuration together with its secrets, and notices when the files it came from change.
#pragma once

#include <string>
#include <vector>

#include "deploy/agent/config/agent_config.hpp"
#include "messages/hcl/secrets.hpp"

namespace troupe::agent {

// As parse_agent_command_line(). `inputs` receives every file that was tried, also on failure.
messages::result<agent_config> load_agent_config(const std::vector<std::string>& args,
                                                 watched_files& inputs);

// As load_config_paths(), with the secrets that `read` gives.
messages::result<messages::Config> load_config_files(const std::vector<std::string>& paths,
                                                     const std::string& format,
                                                     std::vector<std::string>& skipped,
                                                     const messages::hcl::secret_reader& read);

// Call it before reading `path`, so that no later change is missed.
void watch_file(watched_files& inputs, const std::string& path, bool any_extension = true);
void watch_tls_files(watched_files& inputs, const tls_options& tls);

// The same paths with their current stamps.
watched_files restamped(watched_files inputs);

bool have_same_stamps(const watched_files& a, const watched_files& b);

}  // namespace troupe::agent
