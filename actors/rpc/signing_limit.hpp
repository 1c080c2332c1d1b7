// CSRMaxPerSecond and CSRMaxConcurrent of one server. Any thread; no clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <mutex>
#include <optional>
#include <utility>

#include "messages/limits/ca.hpp"

namespace troupe::actors {

class signing_limit {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // How long the request waits for its turn. Unset: longer than limits::csr_wait_max, so it gets
  // none. A rate of 0 or less is no limit.
  std::optional<std::chrono::nanoseconds> reserve(double per_second, time_point now) {
    using seconds = std::chrono::duration<double>;
    constexpr double interval_max_s = 1e9;  // 30 years, which the clock can still add
    if (per_second <= 0)
      return std::chrono::nanoseconds{0};
    const std::lock_guard lock(mutex_);
    if (std::exchange(per_second_, per_second) != per_second || next_turn_ < now)
      next_turn_ = now;
    const auto delay = next_turn_ - now;
    if (delay > messages::limits::csr_wait_max)
      return std::nullopt;
    next_turn_ += std::chrono::duration_cast<std::chrono::nanoseconds>(
        seconds(std::min(1 / per_second, interval_max_s)));
    return delay;
  }

  // False: so many are being signed already. A maximum of 0 or less is no limit.
  bool enter(int concurrent_max) {
    const std::lock_guard lock(mutex_);
    if (concurrent_max > 0 && signing_ >= concurrent_max)
      return false;
    ++signing_;
    return true;
  }
  // Once for each enter() that succeeded.
  void leave() {
    const std::lock_guard lock(mutex_);
    --signing_;
  }

 private:
  std::mutex mutex_;
  double per_second_ = 0;
  time_point next_turn_;
  int signing_ = 0;
};

}  // namespace troupe::actors
