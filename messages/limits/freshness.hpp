// When a server's state counts as outdated.
#pragma once

#include <chrono>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

// Agents leave a server that lags by more, if another does not. Longer than a usual election.
inline constexpr auto outdated_after = 2s;
// While every server is outdated, how often an agent looks for a current one.
inline constexpr auto server_probe_interval = 1s;
inline constexpr auto server_probe_interval_per_member = 500us;  // in a large pool

}  // namespace troupe::messages::limits
