// Registers the requests of a datacenter's servers and snapshots.
#include "actors/cluster/autopilot/autopilot_queries.hpp"
#include "actors/cluster/interface.hpp"
#include "actors/cluster/requests.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

static_assert(answers_all<autopilot_actor, requests_for<answerer::autopilot, cluster_requests>>);
static_assert(
    answers_all<archive_keeper_actor, requests_for<answerer::archives, cluster_requests>>);

template void add_request_types<cluster_requests>(request_types& all);

}  // namespace troupe::actors
