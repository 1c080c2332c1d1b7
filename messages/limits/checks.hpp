// The limits of health checks.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr std::size_t check_body_bytes_max = 1 << 20;  // read of an answer, whatever is kept
inline constexpr auto check_interval_min = 1s;
inline constexpr auto check_timeout = 10s;
inline constexpr auto script_timeout = 30s;
inline constexpr auto deregister_critical_after_min = 1min;
inline constexpr int http_check_redirects_max = 10;

inline constexpr int check_set_tags_max = 16;
inline constexpr std::size_t check_set_tag_bytes_max = 255;

}  // namespace troupe::messages::limits
