// The file by which `troupe secure` lets one server bootstrap a datacenter, once. A setting would
// outlive the data directory, and a server that lost its disk would begin a second cluster.
#pragma once

#include <filesystem>
#include <string_view>

#include "deploy/agent/config/agent_config.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

// In the data directory; in the configuration directory if `secure` did not know that one.
inline constexpr std::string_view bootstrap_marker_name = "troupe.secure.bootstrap";

messages::result<void> write_bootstrap_marker(const std::filesystem::path& folder);

// Whether this server may bootstrap. A marker in the configuration directory counts only if it can
// be moved to the data directory; else this fails.
messages::result<bool> claim_bootstrap_marker(const agent_config& config);

// Once the datacenter exists.
messages::result<void> remove_bootstrap_marker(const std::filesystem::path& folder);

}  // namespace troupe::agent
