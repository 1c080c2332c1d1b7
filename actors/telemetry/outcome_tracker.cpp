#include "actors/telemetry/outcome_tracker.hpp"

namespace troupe::actors {

void outcome_tracker::on_success(const std::string& request_class, time_point now) {
  const std::lock_guard lock(mutex_);
  expire(now);
  streaks_.erase(request_class);
  has_failures_ = !streaks_.empty();
}

void outcome_tracker::on_failure(const std::string& request_class, condition if_lasting,
                                 time_point now) {
  constexpr std::size_t classes_max = 256;  // callers choose DNS names
  const std::lock_guard lock(mutex_);
  expire(now);
  if (streaks_.size() >= classes_max && !streaks_.contains(request_class))
    return;
  auto& found = streaks_.try_emplace(request_class, streak{now, now}).first->second;
  found.last = now;
  if (now - found.first >= lasting)
    found.held = process_conditions().hold({std::move(if_lasting)}, lifetime);
  has_failures_ = true;
}

void outcome_tracker::expire(time_point now) {
  if (now < next_expiry_)
    return;
  next_expiry_ = now + std::chrono::seconds{1};
  std::erase_if(streaks_, [now](const auto& each) { return now - each.second.last > gap_max; });
}

}  // namespace troupe::actors
