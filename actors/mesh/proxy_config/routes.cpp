// Registers the requests of proxy configurations, with their ACL filter.
#include "actors/blocking_query/import_access.hpp"
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/mesh/proxy_config/implied_upstreams_query.hpp"
#include "actors/mesh/proxy_config/mesh_queries.hpp"
#include "actors/mesh/proxy_config/requests.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

// As in Consul, a peer's roots are for whoever may run some proxy.
m::result<void> rule<m::PeerTrustQuery>::permit(const m::PeerTrustQuery& request,
                                                const asking& who) {
  if (!request.has_exported_service() && who.by.may.allow_any(resource::service, access::write))
    return {};
  return authorize(who.by, resource::service, request.exported_service(), access::write);
}

bool leave_visible(const caller& who, m::ImpliedUpstreams& answer) {
  const auto of_imports = reads::reader_of_imports(who);
  return reads::keep_if(*answer.mutable_upstreams(), [&](const auto& row) {
    return may_read(row.peer().empty() ? who : *of_imports, resource::service, row.name());
  });
}

template void add_request_types<proxy_config_requests>(request_types& all);

}  // namespace troupe::actors
