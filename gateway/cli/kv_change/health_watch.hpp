// Reads the health of services before and after a change.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/kv_change/watch_rules.hpp"

namespace troupe::gateway::cli {

// Fails if ACLs hide an instance.
messages::result<service_health> read_health(const api_client& client, const std::string& service);

// Returns the first watch that fails, or null if none has by the end. Fails if it cannot tell.
messages::result<const service_watch*> watch_health(const api_client& client,
                                                    std::vector<service_watch>& services,
                                                    std::chrono::nanoseconds time);

}  // namespace troupe::gateway::cli
