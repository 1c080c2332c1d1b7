// Rebuilds only the EDS resources of a proxy, for a change of endpoints alone. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/xds/resources/resource_set.hpp"
#include "messages/mesh/proxy_update.pb.h"

namespace troupe::gateway::xds {

// The cluster of one target of the upstream; among failover targets it has a prefix too.
std::string target_cluster_name(const messages::ProxyUpstream& upstream, const std::string& id);

// The EDS resources of one target. Either name may be empty.
struct endpoint_names {
  std::string alone;
  std::string in_failover;
  bool is_placeholder = false;
  bool prefers_locality = false;
  bool authorizes = false;
};
using endpoint_plan = std::vector<endpoint_names>;

// Nothing: some endpoints went elsewhere than into the EDS resources named after their target.
std::optional<endpoint_plan> plan_endpoint_updates(const messages::ProxyConfig& config,
                                                   const resource_set& built);
// Nothing: a cluster has to change too, because an instance has a host name.
std::optional<resource_set::by_name> build_endpoints(const endpoint_plan& plan,
                                                     messages::ProxyUpdate& update);
// The same for a mesh gateway, but only of the targets that have changed.
std::optional<resource_set::by_name> build_gateway_endpoints(messages::ProxyUpdate& update);

}  // namespace troupe::gateway::xds
