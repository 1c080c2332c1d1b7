// Decides whether one thread is blocked. Pure.
//
// It counts checks, not time: while the process is stopped or the host suspended, none happen.
#pragma once

#include <chrono>
#include <cstdint>

namespace troupe::actors {

class stall_core {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  enum class action : std::uint8_t { none, probe, report_stall, report_recovery };

  static constexpr std::chrono::seconds check_interval{1};
  static constexpr std::chrono::seconds threshold{3};

  // `is_responsive`: the thread has made progress since the last check, or is known to be idle.
  action check(bool is_responsive, time_point now);

  // A lower bound, for both reports.
  std::chrono::seconds blocked_for() const { return blocked_for_; }

 private:
  enum class phase : std::uint8_t { responsive, probed, stalled };

  phase phase_ = phase::responsive;
  std::chrono::seconds blocked_for_{0};
  time_point checked_at_;
};

}  // namespace troupe::actors
