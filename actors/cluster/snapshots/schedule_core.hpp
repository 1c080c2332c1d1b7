// When the next scheduled snapshot is due. Pure.
//
// The schedule runs on the monotonic clock and remembers its own saves, so it needs neither a
// correct wall clock nor a store that lists them. A listing only tells it of other writers: an
// earlier run, another leader, a second snapshot agent.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

namespace troupe::actors::snapshots {

struct schedule_time {
  std::chrono::nanoseconds monotonic{0};
  std::int64_t unix_s = 0;
};

class schedule_core {
 public:
  // After a failure; doubled each time, and never longer than the interval.
  static constexpr std::chrono::seconds first_backoff{10};
  static constexpr std::chrono::minutes backoff_max{10};
  // After a save that took (nearly) the whole interval; at most half the interval.
  static constexpr std::chrono::minutes rest_max{1};
  // A snapshot that is dated no further ahead is not reported.
  static constexpr std::chrono::seconds clock_skew_max{300};

  explicit schedule_core(std::chrono::nanoseconds interval) : interval_(interval) {}

  // `times`: of the snapshots in the store, in Unix time. Each is judged once, when first seen, so
  // one that was dated in the future postpones nothing, even when its date comes.
  void on_listed(const std::vector<std::int64_t>& times, schedule_time now);
  void on_saved(schedule_time began, std::chrono::nanoseconds monotonic_now);
  void on_failed(std::chrono::nanoseconds monotonic_now);

  // Zero: due. Never more than the interval.
  std::chrono::nanoseconds time_left(std::chrono::nanoseconds monotonic_now) const;
  // Zero: none is known.
  std::int64_t last_good_unix_s() const { return latest_ ? latest_->unix_s : 0; }
  // In the last listing.
  std::size_t future_dated() const { return future_dated_; }

 private:
  void forget_oldest();

  std::chrono::nanoseconds interval_;
  std::optional<schedule_time> latest_;  // when the latest known snapshot began
  std::chrono::nanoseconds not_before_{0};
  std::chrono::nanoseconds backoff_ = first_backoff;
  // Listed or saved. A listing may omit a file and show it again later, so only the oldest are
  // forgotten; they are too old to matter.
  std::set<std::int64_t> seen_;
  std::size_t future_dated_ = 0;
};

}  // namespace troupe::actors::snapshots
