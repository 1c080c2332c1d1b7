#include "gateway/cli/kv_change/watch_rules.hpp"

#include <algorithm>

namespace troupe::gateway::cli {

service_watch::service_watch(const std::string& name, const service_health& now,
                             const watch_start& start)
    : healthy_(now.healthy) {
  const bool resumes = start.resumes && start.recorded != nullptr;
  auto expected = start.recorded == nullptr ? 0 : start.recorded->expected();
  if (!resumes) {
    const bool is_outage = now.healthy < now.failing;
    expected =
        std::max(expected, now.healthy + (is_outage || start.lacks_baseline ? now.failing : 0));
    before_ = now.healthy;
  }
  expected = std::max<std::uint64_t>(expected, 1);
  floor_ = expected - std::min(start.tolerated, expected - 1);
  const bool is_short = now.healthy < floor_;
  // While nobody watched, the service may have been scaled in.
  may_be_resized_ = resumes && is_short && now.failing == 0;
  goal_.set_name(name);
  goal_.set_expected(expected);
  goal_.set_is_recovering(resumes ? start.recorded->is_recovering() || may_be_resized_ : is_short);
  has_reached_floor_ = !goal_.is_recovering();
}

bool service_watch::observe(const service_health& now, bool is_last) {
  healthy_ = now.healthy;
  has_reached_floor_ = has_reached_floor_ || healthy_ >= floor_;
  return healthy_ >= floor_ || !(has_reached_floor_ || is_last);
}

bool service_watch::calls_for_undo(bool follows_undo) const {
  return !may_be_resized_ && (!goal_.is_recovering() || follows_undo || healthy_ < before_);
}

}  // namespace troupe::gateway::cli
