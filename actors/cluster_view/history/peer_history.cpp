#include "actors/cluster_view/history/peer_history.hpp"

#include <algorithm>

#include "actors/cluster_view/history/history_core.hpp"

namespace troupe::actors::history {

bool continues(const peer_position& known, const peer_position& next) {
  if (known.of.cluster == 0 || next.of.cluster == 0)
    return true;
  return known.of == next.of &&
         (is_same_term(known.log, next.log) || !has_diverged(next.log, known.log));
}

// Within the followed history, only the term tells an old disk from a later, real rollback.
bool peer_history::is_same_rival(const peer_position& one, const peer_position& other) const {
  return one.of == other.of && one.claim == other.claim &&
         (one.of != known_.of || is_same_term(one.log, other.log));
}

bool peer_history::admit(const peer_position& from, bool is_connected, time_point now) {
  const auto found =
      std::ranges::find_if(rivals_, [&](const rival& one) { return is_same_rival(one.at, from); });
  if (found != rivals_.end()) {
    if (is_connected || found->ran_beside || now < found->first_seen + default_election_wait)
      return false;
    rivals_.erase(found);
  } else if (!continues(known_, from)) {
    if (rivals_.size() >= histories_max)
      rivals_.erase(rivals_.begin());
    rivals_.push_back({from, now});
    return false;
  }
  if (!is_same_rival(known_, from) && (known_.of != from.of || !left_ || left_->of == from.of))
    left_ = known_;
  known_ = from;
  return true;
}

void peer_history::heard(const peer_position& from, time_point now) {
  known_ = from;
  for (auto& one : rivals_) {
    // If a copy was admitted by mistake, stopping it must be enough.
    if (left_ && is_same_rival(*left_, one.at))
      one.first_seen = now;
    one.ran_beside = one.ran_beside || now > one.first_seen + report_delay_max;
  }
}

}  // namespace troupe::actors::history
