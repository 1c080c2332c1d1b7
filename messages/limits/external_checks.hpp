// The limits of checks for nodes without an agent.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr int external_checks_per_agent_max = 20'000;  // each may hold a socket
inline constexpr std::size_t external_definition_bytes_max = 16'384;
inline constexpr auto external_interval_max = 24h;  // also of the timeout
inline constexpr auto external_checker_timeout = 5s;
// Long enough for a restart of the only checker.
inline constexpr auto external_unchecked_max = 15s;
// Of the definitions or results in one RPC, and of one write.
inline constexpr std::size_t external_batch_bytes = 262'144;

}  // namespace troupe::messages::limits
