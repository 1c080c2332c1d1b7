#include "actors/cluster/snapshots/schedule_core.hpp"

#include <algorithm>

#include "actors/runtime/backoff.hpp"

namespace troupe::actors::snapshots {

using std::chrono::nanoseconds;

void schedule_core::on_listed(const std::vector<std::int64_t>& times, schedule_time now) {
  constexpr std::chrono::seconds age_max = std::chrono::years{100};  // fits in nanoseconds
  future_dated_ = 0;
  for (const auto at : times) {
    const std::chrono::seconds age{now.unix_s - at};
    if (age < -clock_skew_max)
      ++future_dated_;
    if (age.count() < 0 || age > age_max || seen_.contains(at))
      continue;
    if (!latest_ || now.monotonic - age > latest_->monotonic)
      latest_ = {now.monotonic - age, at};
  }
  seen_.insert(times.begin(), times.end());
  forget_oldest();
}

void schedule_core::on_saved(schedule_time began, nanoseconds monotonic_now) {
  latest_ = began;
  seen_.insert(began.unix_s);
  forget_oldest();
  not_before_ = monotonic_now + std::min<nanoseconds>(interval_ / 2, rest_max);
  backoff_ = first_backoff;
}

void schedule_core::on_failed(nanoseconds monotonic_now) {
  not_before_ = monotonic_now + std::min(backoff_, interval_);
  backoff_ = backoff{first_backoff, backoff_max}.next(backoff_);
}

nanoseconds schedule_core::time_left(nanoseconds monotonic_now) const {
  const auto left = latest_ ? interval_ - (monotonic_now - latest_->monotonic) : nanoseconds{0};
  return std::max({left, not_before_ - monotonic_now, nanoseconds{0}});
}

void schedule_core::forget_oldest() {
  constexpr std::size_t seen_max = 100'000;
  while (seen_.size() > seen_max)
    seen_.erase(seen_.begin());
}

}  // namespace troupe::actors::snapshots
