// The limits of the request cache (?cached).
#pragma once

#include <chrono>
#include <cstddef>

#include "messages/limits/queries.hpp"

namespace troupe::messages::limits {

using namespace std::chrono_literals;

// Each keeps one blocking query waiting at a server.
inline constexpr std::size_t cache_entries_max = 16'384;
inline constexpr std::size_t cache_waiters_max = waiting_queries_max;
inline constexpr auto cache_unused_max = 72h;         // then an entry is dropped, as Consul does
inline constexpr auto cache_refresh_retry_min = 1s;   // after an error; doubles up to the next
inline constexpr auto cache_refresh_retry_max = 60s;  // plus up to half of it, drawn
// A server that answers a blocking query at once and without news is not asked more often.
inline constexpr auto cache_refresh_interval_min = 1s;

}  // namespace troupe::messages::limits
