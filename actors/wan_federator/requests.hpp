// The requests of WAN federation, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::actors {

template <>
struct rule<m::DatacentersQuery> : answered<m::Datacenters, answerer::router>, for_everybody {
  static constexpr rate_class rate = rate_class::exempt;  // operators must reach a server
  static early_response<answer> settle(m::DatacentersQuery& request, const router::settling& here);
};

using wan_federator_requests = request_list<m::DatacentersQuery>;

}  // namespace troupe::actors
