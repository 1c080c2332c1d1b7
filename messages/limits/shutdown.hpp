// How long a server waits when it stops or leaves.
#pragma once

#include <chrono>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr auto shutdown_transfer_timeout = 3s;
inline constexpr auto shutdown_drain_timeout = 5s;
// For a peer to close a drained connection. One that is frozen, or older than 0.12.0, does not.
inline constexpr auto shutdown_close_timeout = 250ms;
inline constexpr auto leave_quorum_timeout = 5s;    // before a leave is refused
inline constexpr auto leave_removal_timeout = 10s;  // after leaving the gossip pools

}  // namespace troupe::messages::limits
