// The limits of an agent's local registry.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr auto check_reap_interval = 30s;
inline constexpr auto anti_entropy_interval = 1min;
inline constexpr auto anti_entropy_retry_min = 500ms;
inline constexpr auto anti_entropy_retry_max = 15s;

}  // namespace troupe::messages::limits
