// Counts a service's healthy instances before and after a change.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include "gateway/cli/api_client.hpp"

namespace troupe::gateway::cli {

struct healthy_count {
  std::size_t instances = 0;  // whose checks all pass
  std::uint64_t index = 0;
};

// Fails if ACLs hide an instance.
messages::result<healthy_count> count_healthy(const api_client& client, const std::string& service);

// Returns the first count below `wanted`, or else the one at the end. Fails if it cannot tell.
messages::result<healthy_count> watch_healthy(const api_client& client, const std::string& service,
                                              std::size_t wanted, std::chrono::nanoseconds time);

}  // namespace troupe::gateway::cli
