// The limits of sessions.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr auto session_ttl_min = 10s;  // session_ttl_min
inline constexpr auto session_ttl_max = 24h;
inline constexpr int session_ttl_multiplier = 2;  // a session ends after so many of its TTLs
inline constexpr auto lock_delay_default = 15s;
inline constexpr auto lock_delay_max = 60s;  // what is enforced, whatever was asked for
inline constexpr std::size_t session_destroys_in_flight_max = 256;  // after a change of the leader
inline constexpr auto session_destroy_retry_min = 1s;
inline constexpr auto session_destroy_retry_max = 30s;

}  // namespace troupe::messages::limits
