#include "actors/runtime/watchdog/stall_core.hpp"

#include <utility>

namespace troupe::actors {

stall_core::action stall_core::check(bool is_responsive, time_point now) {
  const bool is_late = now - std::exchange(checked_at_, now) > 2 * check_interval;
  if (is_responsive) {
    const bool was_stalled = std::exchange(phase_, phase::responsive) == phase::stalled;
    return was_stalled ? action::report_recovery : action::none;
  }
  if (phase_ == phase::responsive) {
    phase_ = phase::probed;
    blocked_for_ = {};
    return action::probe;
  }
  if (is_late)  // what held up the watchdog has held up the thread too
    return action::none;
  blocked_for_ += check_interval;
  if (phase_ == phase::stalled || blocked_for_ < threshold)
    return action::none;
  phase_ = phase::stalled;
  return action::report_stall;
}

}  // namespace troupe::actors
