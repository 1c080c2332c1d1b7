// So many a second, and a burst more: the generic cell rate algorithm, which keeps one number, the
// moment at which all that was taken is paid for. No clock.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>

namespace troupe::actors {

// Times count in nanoseconds of the steady clock.
struct rate_rule {
  std::int64_t each_ns = 0;  // what one costs; 0: there is no bound
  std::int64_t burst_ns = 0;

  // Below 0 a second: without a bound. 0: nothing.
  static rate_rule of(double per_second, double burst) {
    constexpr double second = 1e9;
    constexpr double never = second * 1e9;  // 30 years
    const double each = per_second < 0 ? 0 : std::min(second / per_second, never);
    const double most = per_second == 0 ? 0 : std::min(each * std::max(burst, 1.0), never);
    return {static_cast<std::int64_t>(each), static_cast<std::int64_t>(most)};
  }

  // Until when all is paid for once one more is taken; nothing: not now.
  std::optional<std::int64_t> take(std::int64_t paid_ns, std::int64_t now_ns) const {
    const auto next = std::max(paid_ns, now_ns) + each_ns;
    return next - now_ns > burst_ns ? std::nullopt : std::optional(next);
  }
};

inline std::int64_t steady_ns(std::chrono::steady_clock::time_point now) {
  return std::chrono::nanoseconds(now.time_since_epoch()).count();
}

// Any thread may take, and any may change the rate.
class rate_limit {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // Without a bound until it is told one.
  rate_limit() = default;
  rate_limit(double per_second, double burst) { set(per_second, burst); }

  void set(double per_second, double burst) {
    const auto rule = rate_rule::of(per_second, burst);
    each_ns_ = rule.each_ns;
    burst_ns_ = rule.burst_ns;
  }

  bool take(time_point now) {
    const rate_rule rule{each_ns_.load(std::memory_order_relaxed),
                         burst_ns_.load(std::memory_order_relaxed)};
    if (rule.each_ns == 0)
      return true;
    auto paid = paid_ns_.load(std::memory_order_relaxed);
    for (;;) {
      const auto next = rule.take(paid, steady_ns(now));
      if (!next)
        return false;
      if (paid_ns_.compare_exchange_weak(paid, *next, std::memory_order_relaxed))
        return true;
    }
  }

 private:
  std::atomic<std::int64_t> each_ns_{0};
  std::atomic<std::int64_t> burst_ns_{0};
  std::atomic<std::int64_t> paid_ns_{0};
};

}  // namespace troupe::actors
