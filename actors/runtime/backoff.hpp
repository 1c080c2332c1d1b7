// Exponential backoff with jitter, so that nodes that fail together do not retry together. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "actors/telemetry/failure_streak.hpp"

namespace troupe::actors {

struct backoff {
  std::chrono::nanoseconds first;
  std::chrono::nanoseconds longest;  // without the jitter
  int jitter_percent = 100;          // up to this much is added

  // Also records the failure, so that a task that keeps failing becomes a condition.
  std::chrono::nanoseconds delay(failure_streak& failures, std::string_view task,
                                 const messages::failure& why, std::uint64_t random) const {
    const auto pause = unreported_delay(failures.count(), random);
    failures.on_failure(task, why, pause);
    return pause;
  }

  // Without jitter, for a core that stores its pause. `previous` is zero after a success.
  constexpr std::chrono::nanoseconds next(std::chrono::nanoseconds previous) const {
    return std::min(std::max(2 * previous, first), longest);
  }

  // For failures that are a caller's, or are reported elsewhere.
  // `earlier`: the consecutive failures before this one.
  constexpr std::chrono::nanoseconds unreported_delay(int earlier, std::uint64_t random) const {
    auto base = first;
    for (; earlier > 0 && base > base.zero() && base < longest; --earlier)
      base *= 2;
    base = std::min(base, longest);
    constexpr std::int64_t steps = 997;  // a prime, so that the draw may have few or regular bits
    return base + base * jitter_percent / 100 / steps * static_cast<std::int64_t>(random % steps);
  }
};

}  // namespace troupe::actors
