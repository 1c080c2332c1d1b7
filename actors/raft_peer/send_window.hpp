// How many bytes of entries may be in flight to one follower: as many as have arrived there in one
// period. By Little's law a heartbeat then waits behind them for about one period, whatever the
// bandwidth. While round trips are shorter than the period, the window grows with each of them.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "actors/runtime/elapsed_clock.hpp"

namespace troupe::actors::raft {

class send_window {
 public:
  using time_point = elapsed_clock::time_point;

  send_window(std::size_t bytes_min, std::chrono::nanoseconds period)
      : bytes_min_(bytes_min), period_(period) {}

  std::size_t bytes(time_point now) const {
    if (now >= since_ + 2 * period_)
      return bytes_min_;
    return std::max({bytes_min_, current_, now < since_ + period_ ? previous_ : 0});
  }

  void on_arrived(std::size_t bytes, time_point now) {
    if (now >= since_ + period_) {
      previous_ = now < since_ + 2 * period_ ? current_ : 0;
      current_ = 0;
      since_ = now;
    }
    current_ += bytes;
  }

 private:
  std::size_t bytes_min_;
  std::chrono::nanoseconds period_;
  time_point since_;  // the start of the current period
  std::size_t current_ = 0;
  std::size_t previous_ = 0;
};

}  // namespace troupe::actors::raft
