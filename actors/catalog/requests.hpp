// The requests of the catalog and the timeline, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/coordinate.pb.h"
#include "messages/catalog/overview.pb.h"
#include "messages/catalog/timeline.pb.h"

namespace troupe::actors {

template <>
struct rule<m::NodesQuery> : answered<m::Nodes, answerer::catalog>, shows_what_may_be_seen {};

template <>
struct rule<m::ServicesQuery> : answered<m::Services, answerer::catalog>, shows_what_may_be_seen {};

template <>
struct rule<m::ServiceNodesQuery> : answered<m::ServiceNodes, answerer::catalog>,
                                    shows_what_may_be_seen {};

template <>
struct rule<m::NodeServicesQuery> : answered<m::NodeServices, answerer::catalog>,
                                    shows_what_may_be_seen {
  static constexpr bool reads_own_node = true;
  static agent_scope scope(const m::NodeServicesQuery& request, const m::OtherNode& agent) {
    return request.node() == agent.name() ? agent_scope::own_node : agent_scope::tokenless;
  }
};

template <>
struct rule<m::NodeChecksQuery> : answered<m::HealthChecks, answerer::catalog>,
                                  shows_what_may_be_seen {
  static constexpr bool reads_own_node = true;
  static agent_scope scope(const m::NodeChecksQuery& request, const m::OtherNode& agent) {
    return request.node() == agent.name() ? agent_scope::own_node : agent_scope::tokenless;
  }
};

template <>
struct rule<m::ServiceChecksQuery> : answered<m::HealthChecks, answerer::catalog>,
                                     shows_what_may_be_seen {};

template <>
struct rule<m::ChecksInStateQuery> : answered<m::HealthChecks, answerer::catalog>,
                                     shows_what_may_be_seen {};

template <>
struct rule<m::ServiceHealthQuery> : answered<m::ServiceHealth, answerer::catalog>,
                                     shows_what_may_be_seen {
  static m::result<void> permit(const m::ServiceHealthQuery& request, const asking& who);
  static bool route(m::ServiceHealthQuery& request, router::router_state& router);
  // The router has to see a response that fails over.
  static bool is_for_the_router(const answer& found);
};

template <>
struct rule<m::AllHealthQuery> : answered<m::ServiceHealth, answerer::catalog>,
                                 shows_what_may_be_seen {};

template <>
struct rule<m::UsageQuery> : answered<m::Usage, answerer::catalog>,
                             needs<resource::operator_, access::read> {};

template <>
struct rule<m::ServicesOverviewQuery> : answered<m::ServicesOverview, answerer::catalog>,
                                        shows_what_may_be_seen {};

template <>
struct rule<m::NodesOverviewQuery> : answered<m::NodesOverview, answerer::catalog>,
                                     shows_what_may_be_seen {};

template <>
struct rule<m::NodeSummariesQuery> : answered<m::NodeSummaries, answerer::catalog>,
                                     shows_what_may_be_seen {};

template <>
struct rule<m::CatalogOverviewQuery> : answered<m::CatalogOverview, answerer::catalog>,
                                       needs<resource::operator_, access::read> {};

template <>
struct rule<m::CoordinatesQuery> : answered<m::Coordinates, answerer::catalog>,
                                   shows_what_may_be_seen {};

template <>
struct rule<m::NodeCoordinatesQuery>
    : answered<m::Coordinates, answerer::catalog>,
      needs<resource::node, access::read, &m::NodeCoordinatesQuery::node> {};

template <>
struct rule<m::TimelineQuery> : answered<m::Timeline, answerer::catalog>, shows_what_may_be_seen {
  // Past entries are not repeated.
  static bool varies_by_caller(const m::TimelineQuery& request) { return !request.only_new(); }
};

using catalog_requests =
    request_list<m::NodesQuery, m::ServicesQuery, m::ServiceNodesQuery, m::NodeServicesQuery,
                 m::NodeChecksQuery, m::ServiceChecksQuery, m::ChecksInStateQuery,
                 m::ServiceHealthQuery, m::AllHealthQuery, m::UsageQuery, m::ServicesOverviewQuery,
                 m::NodesOverviewQuery, m::NodeSummariesQuery, m::CatalogOverviewQuery,
                 m::CoordinatesQuery, m::NodeCoordinatesQuery, m::TimelineQuery>;

// ACL filters: see blocking_query/visible.hpp.
bool reads_entry(const caller& who, const m::Node& row);
bool reads_entry(const caller& who, const m::ServiceNode& row);
bool reads_entry(const caller& who, const m::CheckServiceNode& row);
bool reads_entry(const caller& who, const m::HealthCheck& row);
bool reads_entry(const caller& who, const m::TimelineEntry& entry);
bool leave_visible(const caller& who, m::Nodes& answer);
bool leave_visible(const caller& who, m::Services& answer);
bool leave_visible(const caller& who, m::ServiceNodes& answer);
bool leave_visible(const caller& who, m::NodeServices& answer);
bool leave_visible(const caller& who, m::HealthChecks& answer);
bool leave_visible(const caller& who, m::ServiceHealth& answer);
bool leave_visible(const caller& who, m::ServicesOverview& answer);
bool leave_visible(const caller& who, m::NodesOverview& answer);
bool leave_visible(const caller& who, m::NodeSummaries& answer);
bool leave_visible(const caller& who, m::Coordinates& answer);
bool leave_visible(const caller& who, m::Timeline& answer);
// A caller that may ask for these may see all of them.
inline bool leave_visible(const caller& /*who*/, m::Usage& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::CatalogOverview& /*answer*/) {
  return false;
}

}  // namespace troupe::actors
