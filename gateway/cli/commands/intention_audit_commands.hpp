// intention observed, intention suggest: what proxies in audit mode have seen.
#pragma once

#include <vector>

#include "gateway/cli/command.hpp"

namespace troupe::gateway::cli {

std::vector<command> intention_audit_commands();

}  // namespace troupe::gateway::cli
