#include "actors/gossip_member/swim/name_claims.hpp"

#include <algorithm>

namespace troupe::actors::gossip::swim {

name_claims::~name_claims() {
  for (const auto& each : waiting_)
    release(each.claim);
}

void name_claims::keep(const update& claim, time_point due) {
  directory_.acquire(claim.about);
  directory_.acquire(claim.identity);
  const auto found = std::find_if(waiting_.begin(), waiting_.end(), [&](const waiting_claim& each) {
    return each.claim.about == claim.about;
  });
  if (found == waiting_.end()) {
    waiting_.push_back({claim, due});
  } else {
    release(found->claim);
    *found = {claim, due};
  }
  find_next();
}

std::optional<update> name_claims::take_due(time_point now) {
  if (now < next_due_)
    return std::nullopt;
  const auto found = std::find_if(waiting_.begin(), waiting_.end(),
                                  [&](const waiting_claim& each) { return each.due == next_due_; });
  const auto claim = found->claim;
  waiting_.erase(found);
  release(claim);
  find_next();
  return claim;
}

void name_claims::release(const update& claim) {
  directory_.release(claim.identity);
  directory_.release(claim.about);
}

void name_claims::find_next() {
  next_due_ = time_point::max();
  for (const auto& each : waiting_)
    next_due_ = std::min(next_due_, each.due);
}

}  // namespace troupe::actors::gossip::swim
