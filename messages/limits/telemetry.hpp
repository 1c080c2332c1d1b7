// The limits of metrics and log streams.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

// -- metrics -----------------------------------------------------------------------------

inline constexpr auto metrics_interval = std::chrono::seconds{10};  // go-metrics' and Consul's

// -- the log as it occurs -------------------------------------------------------------------

inline constexpr std::size_t log_watches_max = 128;      // of a process; each costs every line
inline constexpr std::size_t log_watch_lines_max = 512;  // not fetched yet; Consul's, too
inline constexpr std::size_t log_watch_bytes_max = std::size_t{256} << 10;      // of those lines
inline constexpr std::size_t log_watch_line_bytes_max = std::size_t{16} << 10;  // the rest is cut
inline constexpr auto reload_timeout = 10s;  // for the registry to take in what is configured

}  // namespace troupe::messages::limits
