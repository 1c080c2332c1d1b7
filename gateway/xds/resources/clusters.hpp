// Clusters and their endpoints.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "gateway/xds/resources/proxy_resources.hpp"
#include "messages/envoy/cluster.pb.h"

namespace troupe::gateway::xds {

using cluster_message = envoy::config::cluster::v3::Cluster;

// The cluster for a resolver node of the upstream's chain; for "", that of its default route, also
// without a chain. Empty: the upstream has none, and `problem` says why.
std::string cluster_name_of(const m::ProxyUpstream& upstream, const std::string& node = {});
// "tcp", "http", "http2" or "grpc".
std::string protocol_of(const m::ProxyUpstream& upstream);

// The mTLS clusters of all targets, with failover, load balancing and endpoints. Limits and outlier
// detection come from the definition's Config.
m::result<void> add_upstream_clusters(const m::ProxyConfig& config,
                                      const m::ProxyUpstream& upstream, resource_set& out);

// One dead instance that is not ejected would keep all of its zone's traffic, or deny its share of
// requests.
inline bool may_eject_all(const m::ProxyTarget& target) {
  return target.prefers_locality() || target.authorizes();
}

// Without TLS. Its endpoints come by EDS; host names are resolved by Envoy instead.
cluster_message make_cluster(const std::string& name, const m::ProxyTarget& target,
                             const std::string& protocol, resource_set& out);
// The EDS resource `name`. Leaves out host names.
void add_endpoints(const std::string& name, const m::ProxyTarget& target, resource_set& out);
// For a cluster that takes traffic before those that it fails over to.
cluster_message make_failover_member(const std::string& name, const m::ProxyTarget& target,
                                     const std::string& protocol, resource_set& out);
// Sends traffic to the first of `members` that has a healthy endpoint.
cluster_message make_aggregate_cluster(const std::string& name,
                                       const std::vector<std::string>& members,
                                       std::int64_t connect_timeout);
// With one address, which needs no EDS.
cluster_message make_static_cluster(const std::string& name,
                                    const envoy::config::core::v3::Address& address,
                                    std::int64_t connect_timeout, const std::string& protocol);
// Circuit breakers and outlier detection, from the Config of an upstream.
void set_upstream_limits(const m::Upstream& definition, cluster_message& cluster);
void set_load_balancer(const m::LoadBalancer& wanted, cluster_message& cluster);
// Also records its EDS resource as its child.
void add_cluster(const cluster_message& cluster, resource_set& out);

}  // namespace troupe::gateway::xds
