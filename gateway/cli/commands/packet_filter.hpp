// Applies redirection rules with iptables, or with nft where only that is installed.
#pragma once

#include <string>

#include "gateway/cli/commands/redirect_rules.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

// Moves the calling thread, and so the programs that it starts, into a network namespace.
messages::result<void> enter_network_namespace(const std::string& path);

// Returns a warning, or nothing.
messages::result<std::string> apply_redirection(const redirect_plan& plan);

}  // namespace troupe::gateway::cli
