// Registers the requests of WAN federation, and defines what the router does with them.
#include <utility>

#include "actors/rpc/request_types.hpp"
#include "actors/wan_federator/requests.hpp"

namespace troupe::actors {

early_response<m::Datacenters> rule<m::DatacentersQuery>::settle(m::DatacentersQuery& /*request*/,
                                                                 const router::settling& here) {
  m::Datacenters known;
  if (!here.datacenters) {
    known.add_names(here.datacenter);
    return known;
  }
  for (auto& name : here.datacenters())
    known.add_names(std::move(name));
  return known;
}

template void add_request_types<wan_federator_requests>(request_types& all);

}  // namespace troupe::actors
