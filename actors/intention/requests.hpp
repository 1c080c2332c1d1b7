// The requests of intentions, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/mesh/intention.pb.h"

namespace troupe::actors {

template <>
struct rule<m::IntentionMatchQuery> : answered<m::IntentionMatches, answerer::state_reader> {
  static m::result<void> permit(const m::IntentionMatchQuery& request, const asking& who);
};

using intention_requests = request_list<m::IntentionMatchQuery>;

// A caller that may ask for a match sees all of it: a proxy must not miss a deny.
inline bool leave_visible(const caller& /*who*/, m::IntentionMatches& /*answer*/) {
  return false;
}

}  // namespace troupe::actors
