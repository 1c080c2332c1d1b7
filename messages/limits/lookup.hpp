// The limits of lookups across datacenters.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr int lookup_sources_max = 128;
inline constexpr auto lookup_deadline = 2s;
inline constexpr auto lookup_deadline_max = 10s;    // below the timeout of an HTTP request
inline constexpr auto lookup_dns_deadline = 600ms;  // below dns_stale_after
inline constexpr auto lookup_last_known_age = 5min;
inline constexpr auto lookup_last_known_age_max = 8760h;
// Distinct ones. Each holds a blocking query in each of its datacenters.
inline constexpr std::size_t lookup_watches_max = 4096;
inline constexpr auto lookup_watch_idle_max = 1min;

}  // namespace troupe::messages::limits
