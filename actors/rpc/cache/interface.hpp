// The actor of the request cache.
#pragma once

#include "actors/rpc/interface.hpp"

namespace troupe::actors {

// Answers of reads that may be a little old (?cached), kept up to date by blocking queries of its
// own. One a node, on an io_thread.
using cached_requests = request_list<m::ServicesQuery, m::ServiceNodesQuery, m::ServiceHealthQuery,
                                     m::NodeServicesQuery, m::NodeChecksQuery, m::CaRootsQuery,
                                     m::AclRightsQuery, m::DatacentersQuery>;

using request_cache_actor =
    caf::typed_actor<caf::replies_to<m::ServicesQuery>::with<m::Services>,
                     caf::replies_to<m::ServiceNodesQuery>::with<m::ServiceNodes>,
                     caf::replies_to<m::ServiceHealthQuery>::with<m::ServiceHealth>,
                     caf::replies_to<m::NodeServicesQuery>::with<m::NodeServices>,
                     caf::replies_to<m::NodeChecksQuery>::with<m::HealthChecks>,
                     caf::replies_to<m::CaRootsQuery>::with<m::CaRoots>,
                     caf::replies_to<m::AclRightsQuery>::with<m::AclRights>,
                     caf::replies_to<m::DatacentersQuery>::with<m::Datacenters>,
                     // From the gateway: whoever waits with this ticket is gone.
                     caf::reacts_to<m::CancelQuery>,
                     // INTERNAL: the core's next deadline has come.
                     caf::reacts_to<m::CacheTick>>;

static_assert(are_told_who_asks<request_cache_actor>);

}  // namespace troupe::actors
