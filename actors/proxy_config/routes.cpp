// Registers the requests of proxy configurations, with their ACL filter.
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/proxy_config/implied_upstreams_query.hpp"
#include "actors/proxy_config/requests.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

bool leave_visible(const caller& who, m::ImpliedUpstreams& answer) {
  return reads::keep_if(*answer.mutable_upstreams(), [&](const auto& row) {
    return may_read(who, resource::service, row.name());
  });
}

template void add_request_types<proxy_config_requests>(request_types& all);

}  // namespace troupe::actors
