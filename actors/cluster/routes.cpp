// Registers the requests of a datacenter's servers and snapshots.
#include "actors/cluster/autopilot/autopilot_queries.hpp"
#include "actors/cluster/interface.hpp"
#include "actors/cluster/requests.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

template void add_request_types<cluster_requests>(request_types& all);

}  // namespace troupe::actors
