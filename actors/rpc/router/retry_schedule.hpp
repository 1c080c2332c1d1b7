// When a request that another server answers is tried again, and for how long. Pure.
//
//   a request that does not wait    for the hold time after its first failure
//   a blocking query                for its own wait and the hold time, whatever restarts meanwhile
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "actors/rpc/query_time.hpp"
#include "messages/common.pb.h"
#include "messages/limits.hpp"

namespace troupe::actors::router {

using time_point = std::chrono::steady_clock::time_point;
using std::chrono::nanoseconds;

class retry_schedule {
 public:
  using milliseconds = std::chrono::milliseconds;

  // Of a request that does not wait.
  retry_schedule(time_point now, nanoseconds hold) : hold_(hold), began_(now), sent_(now) {}
  retry_schedule(time_point now, nanoseconds hold, const messages::ReadOptions& options)
      : retry_schedule(now, hold) {
    if (options.min_index() == 0)
      return;
    wait_ = query_time(options.wait_ms());
    // The request cache has to know when there is no server: it tells how old its answers are.
    if (!options.cache().use())
      outlasts_ = with_most_jitter(wait_);
    // A lookup reports outages, so a server's wait for a leader must not pass for a recovery.
    if (options.has_lookup())
      recovered_after_ = 3 * hold;
  }

  // Whether it outlasts whatever happens to servers.
  bool waits() const { return outlasts_ > nanoseconds{0}; }

  // Of a blocking query that is sent now: asked anew it does not wait anew.
  milliseconds wait_left(time_point now) const {
    const auto waited = std::chrono::duration_cast<milliseconds>(now - began_);
    return std::max(wait_ - waited, milliseconds{1});
  }

  void on_sent(time_point now) { sent_ = now; }

  // What went wrong was there from the beginning of the last try, as when a server has waited for a
  // leader in vain; or it has just come.
  enum class since : std::uint8_t { sent, now };

  // How long to pause before the next try; none: its time is over.
  std::optional<nanoseconds> on_failed(time_point now, since when = since::now) {
    // Who kept a blocking query for so long had taken it: what failed before that is over.
    const bool was_waiting =
        now - sent_ > (failing_since_ ? recovered_after_ : pause_max) && now < began_ + wait_;
    if (!failing_since_ || was_waiting)
      failing_since_ = when == since::sent && !was_waiting ? sent_ : now;
    const auto pause = std::clamp<nanoseconds>((now - *failing_since_) / pause_divisor,
                                               messages::limits::forward_retry_pause, pause_max);
    const auto over = std::max(*failing_since_, began_ + outlasts_) + hold_;
    return now + pause < over ? std::optional(pause) : std::nullopt;
  }

 private:
  // The longer it fails, the less a pause more matters, and the more may be waiting.
  static constexpr int pause_divisor = 8;
  static constexpr nanoseconds pause_max = std::chrono::microseconds{437'500};  // Consul's longest

  nanoseconds hold_;
  time_point began_;
  time_point sent_;
  milliseconds wait_{0};     // of a blocking query
  nanoseconds outlasts_{0};  // so long it is tried again, whatever fails
  nanoseconds recovered_after_ = pause_max;
  std::optional<time_point> failing_since_;
};

}  // namespace troupe::actors::router
