// The requests of config entries, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/config_entry/api_gateway_query.pb.h"
#include "messages/config_entry/config_entry.pb.h"
#include "messages/config_entry/discovery_chain.pb.h"
#include "messages/config_entry/gateway_services.pb.h"
#include "messages/config_entry/service_config.pb.h"
#include "messages/config_entry/service_config_query.pb.h"

namespace troupe::actors {

template <>
struct rule<m::ConfigEntriesQuery> : answered<m::ConfigEntries, answerer::state_reader> {
  static void redirect(m::ConfigEntriesQuery& request, const router::router_state& router);
  static m::result<void> permit(const m::ConfigEntriesQuery& request, const asking& who);
  static bool varies_by_caller(const m::ConfigEntriesQuery& request) {
    return request.name().empty();
  }
};

template <>
struct rule<m::DiscoveryChainQuery>
    : answered<m::DiscoveryChains, answerer::state_reader>,
      needs<resource::service, access::read, &m::DiscoveryChainQuery::service> {};

template <>
struct rule<m::ExportedServicesQuery> : answered<m::ResolvedExports, answerer::state_reader>,
                                        needs<resource::mesh, access::read> {};

template <>
struct rule<m::ServiceConfigQuery>
    : answered<m::ServiceConfigEntries, answerer::state_reader>,
      needs<resource::service, access::read, &m::ServiceConfigQuery::service> {};

template <>
struct rule<m::GatewayServicesQuery>
    : answered<m::GatewayServices, answerer::state_reader>,
      needs<resource::service, access::read, &m::GatewayServicesQuery::gateway> {
  static bool varies_by_caller(const m::GatewayServicesQuery& /*request*/) { return true; }
};

template <>
struct rule<m::ApiGatewayQuery> : answered<m::ApiGatewayEntries, answerer::state_reader> {
  static m::result<void> permit(const m::ApiGatewayQuery& request, const asking& who);
};

template <>
struct rule<m::EntryReviewQuery> : answered<m::EntryReview, answerer::state_reader>,
                                   needs<resource::acl, access::write> {};

using config_entry_requests =
    request_list<m::ConfigEntriesQuery, m::DiscoveryChainQuery, m::ExportedServicesQuery,
                 m::ServiceConfigQuery, m::GatewayServicesQuery, m::ApiGatewayQuery,
                 m::EntryReviewQuery>;

// ACL filters: see blocking_query/visible.hpp.
bool leave_visible(const caller& who, m::ConfigEntries& answer);
bool leave_visible(const caller& who, m::GatewayServices& answer);
// A caller that may ask for these may see all of them.
inline bool leave_visible(const caller& /*who*/, m::EntryReview& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::DiscoveryChains& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::ServiceConfigEntries& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::ApiGatewayEntries& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::ResolvedExports& /*answer*/) {
  return false;
}

}  // namespace troupe::actors
