// The requests of intentions, and the permissions that they need.
#pragma once

#include <optional>
#include <string>

#include "actors/rpc/request_rule.hpp"
#include "messages/mesh/intention.pb.h"
#include "messages/mesh/intention_queries.pb.h"

namespace troupe::actors {

// Fails if the servers have connect.enabled = false.
m::result<void> require_connect(const router::settling& here);

// All spellings of a destination share one entry, while ACL rules match with case. So a write needs
// the permission for the given spelling, the stored one and the one in lower case.
m::result<void> authorize_intention_write(const std::string& destination, const asking& who);
m::result<void> authorize_intentions_entry(const m::ServiceIntentions& entry,
                                           const m::RequestContext& context, const asking& who);

template <class Response>
struct intention_read : answered<Response, answerer::state_reader> {
  static early_response<Response> settle_connect(const router::settling& here) {
    if (auto enabled = require_connect(here); !enabled)
      return enabled.error();
    return std::nullopt;
  }
};

template <>
struct rule<m::IntentionMatchQuery> : intention_read<m::IntentionMatches> {
  static early_response<answer> settle(m::IntentionMatchQuery& request,
                                       const router::settling& here);
  static m::result<void> permit(const m::IntentionMatchQuery& request, const asking& who);
};

template <>
struct rule<m::IntentionsQuery> : intention_read<m::Intentions>, shows_what_may_be_seen {
  static early_response<answer> settle(m::IntentionsQuery& /*request*/,
                                       const router::settling& here) {
    return settle_connect(here);
  }
};

template <>
struct rule<m::IntentionCheckQuery> : intention_read<m::IntentionCheck> {
  static early_response<answer> settle(m::IntentionCheckQuery& /*request*/,
                                       const router::settling& here) {
    return settle_connect(here);
  }
  static m::result<void> permit(const m::IntentionCheckQuery& request, const asking& who);
};

template <>
struct rule<m::ObservedPairsQuery> : intention_read<m::ObservedPairs>, shows_what_may_be_seen {
  static early_response<answer> settle(m::ObservedPairsQuery& /*request*/,
                                       const router::settling& here) {
    return settle_connect(here);
  }
};

using intention_requests = request_list<m::IntentionMatchQuery, m::IntentionsQuery,
                                        m::IntentionCheckQuery, m::ObservedPairsQuery>;

// ACL filters: see blocking_query/visible.hpp.
bool leave_visible(const caller& who, m::Intentions& answer);
bool leave_visible(const caller& who, m::ObservedPairs& answer);
// A caller that may ask for a match sees all of it: a proxy must not miss a deny.
inline bool leave_visible(const caller& /*who*/, m::IntentionMatches& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::IntentionCheck& /*answer*/) {
  return false;
}

}  // namespace troupe::actors
