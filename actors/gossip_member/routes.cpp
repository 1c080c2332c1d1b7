// Registers the requests of the gossip pools, and defines what the router does with them.
#include <memory>
#include <string_view>
#include <utility>

#include "actors/gossip_member/exclusion/observer_ring.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/gossip_member/pools/all_keyrings.hpp"
#include "actors/gossip_member/requests.hpp"
#include "actors/rpc/request_types.hpp"
#include "actors/rpc/router/settling.hpp"
#include "messages/catalog/coordinate_distance.hpp"
#include "messages/gossip/event_names.hpp"

namespace troupe::actors {

bool rule<m::OperateKeyrings>::route(m::OperateKeyrings& request, router::router_state& router) {
  const auto pools = router.handler<answerer::pools>();
  if (!pools) {
    router.fail({m::errc::no_leader, "No cluster leader"});
    return true;
  }
  auto others = router.other_datacenters();
  if (request.by_another_datacenter() || request.local_only() || others.empty())
    return false;
  auto promise = router.make_response_promise<m::Keyrings>();
  std::make_shared<router::all_keyrings>(router, router.keep_alive(), std::move(request),
                                         std::move(others), promise)
      ->start(pools);
  return true;
}

// In the pool an event has a longer name.
m::result<void> rule<m::FireUserEvent>::permit(const m::FireUserEvent& request, const asking& who) {
  std::string_view name = request.name();
  if (name.starts_with(m::event_pool_prefix))
    name.remove_prefix(m::event_pool_prefix.size());
  if (who.by.may.allow(resource::event, name, access::write))
    return {};
  return m::failure{m::errc::forbidden, "Permission denied"};
}

early_response<m::Done> rule<m::UpdateCoordinate>::settle(m::UpdateCoordinate& request,
                                                          const router::settling& /*here*/) {
  const auto& coordinate = request.entry().coord();
  if (!messages::is_finite(coordinate))
    return m::failure{m::errc::failed, "invalid coordinate"};
  if (coordinate.vec_size() != messages::coordinate_dimensions)
    return m::failure{m::errc::failed, "incompatible coordinate"};
  return std::nullopt;
}

early_response<m::Done> rule<m::ObserverReport>::settle(m::ObserverReport& request,
                                                        const router::settling& here) {
  if (std::cmp_greater(request.unresponsive_size(), gossip::exclusion::subjects_max))
    return m::failure{m::errc::bad_request, "the report names too many nodes"};
  if (auto own = router::check_sent_by(request.context(), request.observer(), here); !own)
    return own.error();
  return std::nullopt;
}

template void add_request_types<gossip_member_requests>(request_types& all);

}  // namespace troupe::actors
