// What proxy configurations ask of the servers besides the requests of other features.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/mesh/implied_upstreams.pb.h"

namespace troupe::actors {

// It discloses no more than IntentionCheckQuery does for each service that the caller may read.
template <>
struct rule<m::ImpliedUpstreamsQuery>
    : answered<m::ImpliedUpstreams, answerer::state_reader>,
      needs<resource::service, access::read, &m::ImpliedUpstreamsQuery::service> {
  static bool varies_by_caller(const m::ImpliedUpstreamsQuery& /*request*/) { return true; }
};

using proxy_config_requests = request_list<m::ImpliedUpstreamsQuery>;

// ACL filters: see blocking_query/visible.hpp.
bool leave_visible(const caller& who, m::ImpliedUpstreams& answer);

}  // namespace troupe::actors
