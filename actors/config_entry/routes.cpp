// Registers the requests of config entries, and defines what the router does with them.
#include "actors/config_entry/api_gateway_query.hpp"
#include "actors/config_entry/commands.hpp"
#include "actors/config_entry/config_entry_queries.hpp"
#include "actors/config_entry/entry_review.hpp"
#include "actors/config_entry/gateway_services_query.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/config_entry/service_config_query.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

void rule<m::ConfigEntriesQuery>::redirect(m::ConfigEntriesQuery& request,
                                           const router::router_state& router) {
  const auto& primary = router.needs().primary_datacenter;
  if (request.from_primary() && !router.is_client() && !primary.empty() &&
      !router.is_elsewhere(request.context()))
    request.mutable_context()->set_datacenter(primary);
}

// A list shows what may be seen.
m::result<void> rule<m::ConfigEntriesQuery>::permit(const m::ConfigEntriesQuery& request,
                                                    const asking& who) {
  if (request.name().empty())
    return {};
  return authorize_entry(who.by, request.kind(), request.name(), access::read);
}

// The response has the gateway's private keys.
m::result<void> rule<m::ApiGatewayQuery>::permit(const m::ApiGatewayQuery& request,
                                                 const asking& who) {
  if (auto own = authorize(who.by, resource::service, request.gateway(), access::write); !own)
    return own;
  return authorize(who.by, resource::mesh, {}, access::read);
}

template void add_request_types<config_entry_requests>(request_types& all);

}  // namespace troupe::actors
