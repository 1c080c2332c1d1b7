// When an interval of the metrics ends and the next begins: at whole multiples of their length, by
// the wall clock.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <utility>

#include "actors/telemetry/metrics.hpp"
#include "messages/limits/telemetry.hpp"

namespace troupe::actors {

class metrics_intervals {
 public:
  // `metrics` outlives it.
  metrics_intervals(metrics_registry& metrics, std::function<std::int64_t()> unix_now_ns)
      : metrics_(metrics), unix_now_ns_(std::move(unix_now_ns)), began_unix_s_(present_unix_s()) {
    metrics_.begin(began_unix_s_);
  }

  std::chrono::nanoseconds until_end() const {
    return std::chrono::nanoseconds(length_ns - unix_now_ns_() % length_ns);
  }

  // Whether the present one is over. A timer's clock is another: it may ring a moment before.
  bool is_over() const { return present_unix_s() != began_unix_s_; }

  void end() {
    began_unix_s_ = present_unix_s();
    metrics_.end_interval(began_unix_s_);
  }

 private:
  static constexpr std::int64_t length_ns =
      std::chrono::nanoseconds(messages::limits::metrics_interval).count();

  std::int64_t present_unix_s() const {
    constexpr std::int64_t second_ns = 1'000'000'000;
    const auto now_ns = unix_now_ns_();
    return (now_ns - now_ns % length_ns) / second_ns;
  }

  metrics_registry& metrics_;
  std::function<std::int64_t()> unix_now_ns_;
  std::int64_t began_unix_s_;
};

}  // namespace troupe::actors
