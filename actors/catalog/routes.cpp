// Registers the requests of the catalog and the timeline, and defines what the router does with
// them.
#include <memory>
#include <utility>

#include "actors/catalog/catalog_queries.hpp"
#include "actors/catalog/coordinate_queries.hpp"
#include "actors/catalog/overview_queries.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/catalog/service_elsewhere.hpp"
#include "actors/catalog/timeline_queries.hpp"
#include "actors/rpc/request_types.hpp"
#include "messages/catalog/elsewhere.hpp"

namespace troupe::actors {

m::result<void> rule<m::ServiceHealthQuery>::permit(const m::ServiceHealthQuery& request,
                                                    const asking& who) {
  if (!request.needs_service_read())
    return {};
  return authorize(who.by, resource::service, request.selection().service(), access::read);
}

bool rule<m::ServiceHealthQuery>::route(m::ServiceHealthQuery& request,
                                        router::router_state& router) {
  const auto& given = router.needs();
  // Another datacenter fails over to this one and has to see the rows. One of 0.9.1 passes on what
  // its own asker takes.
  if (request.or_elsewhere() && !request.context().datacenter().empty()) {
    request.mutable_context()->clear_takes_encoded();
    request.mutable_options()->clear_follow();
    if (request.context().delta().datacenter() != request.context().datacenter())
      request.mutable_context()->clear_delta();
  }
  // Whoever names a datacenter wants to know of that one.
  if (!request.or_elsewhere() || !request.context().datacenter().empty() ||
      router.other_datacenters().empty())
    return false;
  auto promise = router.make_response_promise<m::ServiceHealth>();
  std::make_shared<router::service_elsewhere>(router, router.keep_alive(), given.catalog,
                                              std::move(request), given.others.datacenters, promise)
      ->start();
  return true;
}

bool rule<m::ServiceHealthQuery>::is_for_the_router(const answer& found) {
  return m::goes_elsewhere(found);
}

template void add_request_types<catalog_requests>(request_types& all);

}  // namespace troupe::actors
