#include "actors/cluster/leader/heard_members.hpp"

#include <algorithm>

namespace troupe::actors {

namespace {

using messages::MemberEvent;

// By then a leader has taken a forgotten node out of the catalog.
constexpr std::chrono::hours forgotten_kept{1};

hearsay meaning_of(MemberEvent::Kind kind) {
  switch (kind) {
    case MemberEvent::FAILED:
      return hearsay::failed;
    case MemberEvent::LEFT:
    case MemberEvent::REAPED:
      return hearsay::gone;
    default:
      return hearsay::present;
  }
}

}  // namespace

void heard_members::take(const MemberEvent& event, time_point now) {
  for (const auto& member : event.members()) {
    latest_.insert_or_assign(member.name(), news{meaning_of(event.kind()), now});
    if (event.kind() == MemberEvent::REAPED)
      reaped_.emplace_back(now, member.name());
    if (member.name() != self_)
      silence_tells_at_ = std::min(silence_tells_at_, now + options_.silence_after_meeting);
  }
  for (; !reaped_.empty() && now - reaped_.front().first > forgotten_kept; reaped_.pop_front()) {
    const auto found = latest_.find(reaped_.front().second);
    if (found != latest_.end() && found->second.what == hearsay::gone &&
        found->second.at == reaped_.front().first)
      latest_.erase(found);
  }
}

hearsay heard_members::of(const std::string& name, time_point now) const {
  if (const auto found = latest_.find(name); found != latest_.end())
    return found->second.what;
  if (now < silence_tells_at_)
    return hearsay::too_early;
  // Healthy agents need that long to find rebuilt servers.
  if (restored_nodes_gone_at_ != time_point::max())
    return now < restored_nodes_gone_at_ ? hearsay::too_early : hearsay::gone;
  return now - start_ < options_.silence_is_absence ? hearsay::failed : hearsay::gone;
}

bool heard_members::is_present(const std::string& name) const {
  const auto found = latest_.find(name);
  return found != latest_.end() && found->second.what == hearsay::present;
}

heard_members::time_point heard_members::next_change(time_point now) const {
  if (now < silence_tells_at_)
    return silence_tells_at_;
  return now < restored_nodes_gone_at_ ? restored_nodes_gone_at_ : time_point::max();
}

}  // namespace troupe::actors
