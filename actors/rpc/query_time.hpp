// How long a blocking query waits, as everybody on its way reckons it. The gateway has applied
// default_query_time and max_query_time, which are settings of the agent that was asked.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <random>

#include "messages/limits.hpp"

namespace troupe::actors {

// Whatever an agent was configured with: no wait is for ever.
inline constexpr std::chrono::milliseconds query_time_max = std::chrono::hours{24};

// 0 or less: it was not said.
inline std::chrono::milliseconds query_time(std::int64_t wait_ms) {
  return wait_ms > 0 ? std::min(std::chrono::milliseconds{wait_ms}, query_time_max)
                     : std::chrono::milliseconds{messages::limits::internal_query_wait};
}

// Clients whose queries began together must not all come back together: each waits up to a
// sixteenth longer.
template <class Duration, class Random>
Duration with_jitter(Duration wait, Random& random) {
  std::uniform_int_distribution<std::int64_t> more(
      0, wait.count() / messages::limits::wait_jitter_divisor);
  return wait + Duration(more(random));
}

template <class Duration>
constexpr Duration with_most_jitter(Duration wait) {
  return wait + wait / messages::limits::wait_jitter_divisor;
}

}  // namespace troupe::actors
