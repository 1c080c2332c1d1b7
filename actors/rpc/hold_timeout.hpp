// performance.rpc_hold_timeout: how long a request waits for a leader or a server.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>

#include "actors/runtime/elapsed_clock.hpp"
#include "messages/limits.hpp"

namespace troupe::actors {

// Request timeouts leave room for this hold, also when the setting is lower.
inline constexpr std::chrono::milliseconds default_hold_timeout = std::chrono::seconds{7};

// For a request that may be held. A shorter setting leaves it alone: the server may have another.
constexpr std::chrono::milliseconds timeout_after_hold(std::chrono::nanoseconds hold,
                                                       std::chrono::milliseconds margin) {
  return std::max(std::chrono::ceil<std::chrono::milliseconds>(hold), default_hold_timeout) +
         margin;
}

// Of a request that names none.
constexpr std::chrono::milliseconds default_request_timeout(std::chrono::nanoseconds hold) {
  return timeout_after_hold(hold, messages::limits::patience_default - default_hold_timeout);
}

// While the servers change programs, API requests wait for them beyond the setting. Thread-safe.
class migration_hold {
 public:
  static constexpr std::chrono::minutes duration{15};

  void begin() { until_ = elapsed_clock::now() + duration; }
  void end() { until_ = elapsed_clock::time_point(); }

  std::chrono::nanoseconds extend(std::chrono::nanoseconds hold) const {
    const auto until = until_.load(std::memory_order_relaxed);
    return until == elapsed_clock::time_point()
               ? hold
               : std::max<std::chrono::nanoseconds>(hold, until - elapsed_clock::now());
  }

 private:
  std::atomic<elapsed_clock::time_point> until_{};
};

}  // namespace troupe::actors
