// The request for the names that all peers export to this cluster.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/peering/imported_services.pb.h"

namespace troupe::actors {

template <>
struct rule<m::ImportedServicesQuery> : answered<m::ImportedServices, answerer::state_reader>,
                                        needs<resource::mesh, access::read> {};

using imported_service_requests = request_list<m::ImportedServicesQuery>;

// A caller that may ask for these may see all of them.
inline bool leave_visible(const caller& /*who*/, m::ImportedServices& /*answer*/) {
  return false;
}

}  // namespace troupe::actors
