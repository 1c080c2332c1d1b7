// Turns elapsed time into samples.
#pragma once

#include <chrono>
#include <utility>

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors {

class scope_timer {
 public:
  explicit scope_timer(sample_metric& into) : into_(into) {}
  ~scope_timer() { into_.add(std::chrono::steady_clock::now() - began_); }
  scope_timer(const scope_timer&) = delete;
  scope_timer& operator=(const scope_timer&) = delete;

 private:
  sample_metric& into_;
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

// The share of time that something is busy, from 0 to 1, sampled at most once a second.
class saturation_meter {
 public:
  explicit saturation_meter(sample_metric& into) : into_(into) {}

  void set_busy(bool is_busy) {
    const auto now = std::chrono::steady_clock::now();
    (std::exchange(is_busy_, is_busy) ? busy_ : idle_) += now - std::exchange(since_, now);
    if (busy_ + idle_ < std::chrono::seconds(1))
      return;
    into_.add(busy_ / (busy_ + idle_));
    busy_ = idle_ = {};
  }

 private:
  sample_metric& into_;
  bool is_busy_ = false;
  std::chrono::steady_clock::time_point since_ = std::chrono::steady_clock::now();
  std::chrono::duration<double> busy_{};
  std::chrono::duration<double> idle_{};
};

}  // namespace troupe::actors
