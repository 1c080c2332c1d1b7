#include "gateway/cli/kv_change/watch_rules.hpp"

#include <algorithm>

namespace troupe::gateway::cli {

service_watch::service_watch(const std::string& name, const service_health& now,
                             const watch_start& start)
    : tolerated_(start.tolerated), last_(now), follows_undo_(start.follows_undo) {
  const bool resumes = start.resumes && start.recorded != nullptr;
  auto expected = start.recorded == nullptr ? 0 : start.recorded->expected();
  if (start.follows_undo && now.healthy > 0)  // missing instances have had time to return
    expected = std::min(expected, now.healthy + now.failing);
  if (!resumes) {
    const bool is_outage = now.healthy < now.failing;
    expected =
        std::max(expected, now.healthy + (is_outage || start.lacks_baseline ? now.failing : 0));
    before_ = now.healthy;
  }
  expected = std::max<std::uint64_t>(expected, 1);
  floor_ = expected - std::min(start.tolerated, expected - 1);
  // While nobody watched, a service without a failing instance may have been scaled in.
  const bool is_blameless = !resumes || now.failing == 0;
  goal_.set_name(name);
  goal_.set_expected(expected);
  goal_.set_is_recovering((resumes && start.recorded->is_recovering()) ||
                          (is_blameless && !has_enough()));
  has_reached_floor_ = !goal_.is_recovering();
}

bool service_watch::observe(const service_health& now, bool is_last) {
  last_ = now;
  has_reached_floor_ = has_reached_floor_ || has_enough();
  if (!has_enough())
    return !has_reached_floor_ && !is_last;
  // Perhaps only new instances have read the change.
  return !is_last || now.failing <= std::max(now.healthy, tolerated_);
}

bool service_watch::calls_for_undo() const {
  if (has_enough())
    return false;
  // After an undo, this may be the same change again.
  return !goal_.is_recovering() || healthy() < before_ ||
         (follows_undo_ && (has_reached_floor_ || healthy() == before_));
}

}  // namespace troupe::gateway::cli
