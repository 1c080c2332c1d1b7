// The actor of the request cache.
#pragma once

#include "actors/acl/requests.hpp"
#include "actors/ca/requests.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/rpc/interface.hpp"
#include "actors/wan_federator/requests.hpp"

namespace troupe::actors {

// Answers of reads that may be a little old (?cached), kept up to date by blocking queries of its
// own. One a node, on an io_thread.
using cached_requests = request_list<m::ServicesQuery, m::ServiceNodesQuery, m::ServiceHealthQuery,
                                     m::NodeServicesQuery, m::NodeChecksQuery, m::CaRootsQuery,
                                     m::AclRightsQuery, m::DatacentersQuery>;

using request_cache_actor = answering<cached_requests,
                                      // From the gateway: whoever waits with this ticket is gone.
                                      caf::reacts_to<m::CancelQuery>,
                                      // INTERNAL: the core's next deadline has come.
                                      caf::reacts_to<m::CacheTick>>;

static_assert(are_told_who_asks<request_cache_actor>);

}  // namespace troupe::actors
