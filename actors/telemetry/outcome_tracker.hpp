// Holds a condition while requests of one class keep failing, whatever the cause. Thread-safe.
// While nothing fails, a success costs one atomic load.
#pragma once

#include <atomic>
#include <map>
#include <mutex>

#include "actors/telemetry/conditions.hpp"

namespace troupe::actors {

class outcome_tracker {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::chrono::seconds lasting{5};    // without a success
  static constexpr std::chrono::seconds lifetime{10};  // of the condition, after the last failure
  static constexpr std::chrono::seconds gap_max{30};   // between failures that belong together

  // Otherwise on_success() need not be called.
  bool has_failures() const { return has_failures_.load(std::memory_order_relaxed); }
  void on_success(const std::string& request_class, time_point now);
  void on_failure(const std::string& request_class, condition if_lasting, time_point now);

 private:
  struct streak {
    time_point first;
    time_point last;
    held_conditions held = {};
  };
  void expire(time_point now);

  std::mutex mutex_;
  std::map<std::string, streak> streaks_;
  time_point next_expiry_;
  std::atomic<bool> has_failures_{false};
};

}  // namespace troupe::actors
