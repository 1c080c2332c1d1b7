// A replica's lag: the time since it last held everything that its source had. Pure.
#pragma once

#include <chrono>

namespace troupe::actors::replication {

class lag_clock {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // Nothing is known of the time before, so the lag counts from here.
  explicit lag_clock(time_point start = {}) : synced_at_(start) {}

  // The source's first response of a round.
  void on_response(time_point now) {
    // The source held the blocking query, so there was no change until just now.
    if (is_current(now) && now - finished_at_ > held_min)
      synced_at_ = now;
    responded_at_ = now;
    current_until_ = {};
  }
  // All that the source had at that response is applied. Silence means "no change" for `trusted`.
  void on_applied(time_point now, std::chrono::nanoseconds trusted) {
    synced_at_ = responded_at_;
    finished_at_ = now;
    current_until_ = now + trusted;
  }
  void on_failure() { current_until_ = {}; }

  std::chrono::nanoseconds lag(time_point now) const {
    return is_current(now) ? std::chrono::nanoseconds{0} : now - synced_at_;
  }

 private:
  static constexpr std::chrono::seconds held_min{1};

  bool is_current(time_point now) const { return now < current_until_; }

  time_point synced_at_;
  time_point responded_at_;
  time_point finished_at_;
  time_point current_until_;
};

}  // namespace troupe::actors::replication
