// The pending timers of one actor, and the wakeups that it has asked its clock for. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace troupe::actors {

using steady_time = std::chrono::steady_clock::time_point;

// Zero for a time in the past. Compares first: time_point::min() - now would overflow.
template <class TimePoint>
constexpr std::chrono::nanoseconds delay_until(TimePoint due, TimePoint now) {
  return std::max(due, now) - now;
}

// The next multiple of `period`. Periodic work falls on the same moments, and so shares wakeups.
constexpr steady_time aligned_tick(steady_time now, std::chrono::nanoseconds period) {
  return now - now.time_since_epoch() % period + period;
}

class timer_queue {
 public:
  using work = std::function<void()>;
  // Timers that are due together run in the order in which they were added.
  using key = std::pair<steady_time, std::uint64_t>;

  key add(steady_time due, work what) {
    return timers_.emplace(key{due, ++added_}, std::move(what)).first->first;
  }
  void remove(const key& timer) { timers_.erase(timer); }
  // For each wakeup, the earliest first. The result bounds a round of take_due() to the timers that
  // exist now, so that one that sets itself again cannot starve the mailbox.
  key on_wakeup(steady_time now) {
    const auto promised = wakeups_.back();
    wakeups_.pop_back();
    return {std::max(now, promised), added_};
  }
  // Null: none is left in that round.
  work take_due(const key& round) {
    const auto first = timers_.begin();
    if (first == timers_.end() || first->first.first > round.first ||
        first->first.second > round.second)
      return nullptr;
    return std::move(timers_.extract(first).mapped());
  }

  // When to wake the actor. Unset: nothing is pending, or an earlier wakeup is under way. A wakeup
  // cannot be canceled, so a timer that is set and removed before it costs the clock nothing.
  std::optional<steady_time> take_wakeup() {
    if (timers_.empty())
      return std::nullopt;
    const auto due = timers_.begin()->first.first;
    if (!wakeups_.empty() && wakeups_.back() <= due)
      return std::nullopt;
    return wakeups_.emplace_back(due);
  }

 private:
  std::map<key, work> timers_;
  std::uint64_t added_ = 0;
  std::vector<steady_time> wakeups_;  // the earliest is last
};

}  // namespace troupe::actors
