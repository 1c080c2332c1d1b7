// The limits of the HTTP API.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr auto http_farewell_timeout = 1s;  // an agent that ends answers by then
inline constexpr std::size_t gzip_bytes_min =
    1024;  // smaller answers gain nothing (Go's handler: 1400)

// JSON is longer than what is stored of it: field names, indentation, escapes. Four log entries.
inline constexpr std::size_t stored_body_bytes_max = std::size_t{16} << 20;
inline constexpr std::size_t small_body_bytes_max = std::size_t{1} << 20;  // where none is stored
// Parsing takes up to 200 bytes a value. A full log entry has as many, of four bytes each.
inline constexpr std::size_t body_values_max = std::size_t{1} << 20;
inline constexpr std::size_t io_thread_bytes_max =
    std::size_t{128} * 1024;                    // more goes to a worker
inline constexpr auto stream_keep_alive = 15s;  // a quarter of nginx's proxy_read_timeout

}  // namespace troupe::messages::limits
