// The one timer of an actor on CAF's clock. What was sent cannot be taken back, so of several ticks
// under way the last one sent is the earliest, and counts: an older one starts no chain of its own.
#pragma once

#include <algorithm>
#include <chrono>

#include "actors/runtime/timer_queue.hpp"

namespace troupe::actors {

// For what runs once a second. All of it falls on the same moment, and so takes one wakeup.
constexpr std::chrono::nanoseconds until_next_second(std::chrono::steady_clock::time_point now) {
  return std::chrono::round<std::chrono::seconds>(now) + std::chrono::seconds{1} - now;
}

template <class Tick>
class next_tick {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // Sends `self` a tick at `due`, unless one comes sooner. max(): never.
  template <class Self>
  void send_at(Self* self, time_point due) {
    if (due >= due_)
      return;
    due_ = due;
    self->delayed_send(self, delay_until(due, self->clock().now()), Tick{});
  }
  // First of all when one has come.
  void came(time_point now) {
    if (due_ <= now)
      due_ = time_point::max();
  }

 private:
  time_point due_ = time_point::max();
};

}  // namespace troupe::actors
