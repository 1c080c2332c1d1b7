// The actor that serves reads of several datacenters.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/lookup/lookup.pb.h"
#include "messages/prepared_query/query.pb.h"

namespace troupe::actors {

using lookup_actor =
    caf::typed_actor<caf::reacts_to<router_actor>,
                     caf::replies_to<m::ServicesQuery>::with<m::Services>,
                     caf::replies_to<m::ServiceNodesQuery>::with<m::ServiceNodes>,
                     caf::replies_to<m::ServiceHealthQuery>::with<m::ServiceHealth>,
                     caf::replies_to<m::PreparedQueryExecute>::with<m::PreparedQueryResult>,
                     caf::reacts_to<m::CancelQuery>>;

template <>
struct handler<answerer::lookup> : std::type_identity<lookup_actor> {};

}  // namespace troupe::actors
