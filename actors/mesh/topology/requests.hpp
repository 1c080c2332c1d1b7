// The requests of the topology, and the permissions that they need.
#pragma once

#include "actors/mesh/topology/traffic_requests.hpp"
#include "actors/mesh/topology/viewpoint.hpp"
#include "actors/rpc/request_rule.hpp"
#include "messages/cluster/datacenter_status.pb.h"
#include "messages/mesh/topology.pb.h"

namespace troupe::actors {

template <>
struct rule<m::TopologyQuery> : answered<m::Topology, answerer::state_reader>,
                                shows_what_may_be_seen,
                                completes_viewpoint<m::TopologyQuery, m::Topology> {};

// Like IntentionCheckQuery, it shows decisions to whoever may read the destination.
template <>
struct rule<m::ServiceTopologyQuery>
    : answered<m::ServiceTopology, answerer::state_reader>,
      needs<resource::service, access::read, &m::ServiceTopologyQuery::service>,
      completes_viewpoint<m::ServiceTopologyQuery, m::ServiceTopology> {
  static bool varies_by_caller(const m::ServiceTopologyQuery& /*request*/) { return true; }
};

template <>
struct rule<m::DatacenterStatusQuery> : answered<m::DatacenterStatus, answerer::router>,
                                        needs<resource::operator_, access::read> {
  static bool route(m::DatacenterStatusQuery& request, router::router_state& router);
};

using topology_requests =
    request_list<m::TopologyQuery, m::ServiceTopologyQuery, m::TrafficReport, m::TrafficQuery,
                 m::IntentionImpactQuery, m::DatacenterStatusQuery>;

// ACL filters: see blocking_query/visible.hpp.
bool leave_visible(const caller& who, m::Topology& answer);
bool leave_visible(const caller& who, m::ServiceTopology& answer);

}  // namespace troupe::actors
