// Registers the requests of replication between datacenters, and defines what the router does with
// them.
#include <utility>

#include "actors/replication/interface.hpp"
#include "actors/replication/requests.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

bool rule<m::ReplicationStatusQuery>::route(m::ReplicationStatusQuery& request,
                                            router::router_state& router) {
  const auto& given = router.needs();
  if (!given.replication_status || (router.own_node().leads && !router.own_node().leads->leads())) {
    router.fail({m::errc::no_leader, "No cluster leader"});
    return true;
  }
  if (request.sync() != m::ReplicationStatusQuery::NONE) {
    const auto replicator = request.sync() == m::ReplicationStatusQuery::ACLS
                                ? router.handler<answerer::acl_replicator>()
                                : router.handler<answerer::entry_replicator>();
    if (replicator)
      router.delegate(replicator, std::move(request));
    else
      router.response(m::ReplicationStatus());
    return true;
  }
  auto status = given.replication_status();
  if (!status) {
    router.fail(status.error());
    return true;
  }
  if (request.sources_only())
    status->clear_replicators();
  router.response(*std::move(status));
  return true;
}

template void add_request_types<replication_requests>(request_types& all);

}  // namespace troupe::actors
