// What all servers of a datacenter would have refused, as one list.
#pragma once

#include <caf/typed_response_promise.hpp>

#include "actors/acl/requests.hpp"
#include "actors/rpc/interface.hpp"
#include "actors/rpc/router/other_servers.hpp"

namespace troupe::actors::router {

class router_state;

// A server that does not answer is left out.
void gather_refusals(router_state& router, m::AclRefusalsQuery query, const other_servers& others,
                     m::AclRefusals own, caf::typed_response_promise<m::AclRefusals> answer);

}  // namespace troupe::actors::router
