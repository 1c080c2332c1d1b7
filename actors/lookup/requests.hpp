// The request for the datacenters and peers that a lookup can reach.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/lookup/lookup.pb.h"

namespace troupe::actors {

template <>
struct rule<m::LookupSourcesQuery> : answered<m::LookupSources, answerer::state_reader>,
                                     shows_what_may_be_seen {
  static bool route(m::LookupSourcesQuery& request, router::router_state& router);
};

// `who` has the rules for imports. The names of datacenters are public.
bool leave_visible(const caller& who, m::LookupSources& sources);

using lookup_requests = request_list<m::LookupSourcesQuery>;

}  // namespace troupe::actors
