#include "gateway/xds/resources/clusters.hpp"

#include <algorithm>
#include <vector>

#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/opaque_config.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/envoy/aggregate_cluster.pb.h"
#include "messages/envoy/upstream_http.pb.h"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway::xds {

namespace {

namespace core_v3 = envoy::config::core::v3;
using cluster_thresholds = envoy::config::cluster::v3::CircuitBreakers::Thresholds;
using load_assignment = envoy::config::endpoint::v3::ClusterLoadAssignment;

// With Envoy's default of 140, traffic would spill over while healthy instances are left.
constexpr std::uint32_t until_none_is_healthy = 100'000;

bool is_host_name(const m::ProxyEndpoint& endpoint) {
  return !endpoint.address().empty() && !values::is_ip_address(endpoint.address());
}

load_assignment assignment_of(const std::string& name, const m::ProxyTarget& target,
                              bool with_host_names) {
  constexpr int heaviest = 65535;  // the sum of the weights must fit 32 bits
  load_assignment assignment;
  assignment.set_cluster_name(name);
  for (const auto& endpoint : target.endpoints()) {
    if (endpoint.address().empty() || !values::is_port(endpoint.port()) ||
        (!with_host_names && is_host_name(endpoint)) ||
        (may_eject_all(target) && !endpoint.healthy()))
      continue;
    const int priority = endpoint.standby() ? 1 : 0;
    while (assignment.endpoints_size() <= priority) {
      auto& group = *assignment.add_endpoints();
      group.set_priority(static_cast<std::uint32_t>(assignment.endpoints_size() - 1));
      // gRPC clients ignore a locality without a weight.
      group.mutable_load_balancing_weight()->set_value(1);
      group.mutable_locality();
    }
    auto& added = *assignment.mutable_endpoints(priority)->add_lb_endpoints();
    values::set_address(endpoint.address(), endpoint.port(),
                        *added.mutable_endpoint()->mutable_address());
    added.set_health_status(endpoint.healthy() ? core_v3::HEALTHY : core_v3::UNHEALTHY);
    added.mutable_load_balancing_weight()->set_value(
        static_cast<std::uint32_t>(std::clamp(endpoint.weight(), 1, heaviest)));
  }
  if (assignment.endpoints_size() > 1 || may_eject_all(target))
    assignment.mutable_policy()->mutable_overprovisioning_factor()->set_value(
        until_none_is_healthy);
  return assignment;
}

cluster_message bare_cluster(const std::string& name, std::int64_t connect_timeout,
                             const std::string& protocol) {
  constexpr std::int64_t default_timeout = 5000 * values::ns_per_ms;
  cluster_message cluster;
  cluster.set_name(name);
  values::set_duration(connect_timeout > 0 ? connect_timeout : default_timeout,
                       *cluster.mutable_connect_timeout());
  if (values::is_http2(protocol)) {
    envoy::extensions::upstreams::http::v3::HttpProtocolOptions options;
    options.mutable_explicit_http_config()->mutable_http2_protocol_options();
    pack(options, (*cluster.mutable_typed_extension_protocol_options())[options.GetTypeName()]);
  }
  return cluster;
}

void resolve_by_dns(cluster_message& cluster) {
  cluster.set_type(cluster_message::STRICT_DNS);
  cluster.set_dns_lookup_family(cluster_message::V4_PREFERRED);
}

// Once all instances are ejected, Envoy
// panics and uses them all, so such a cluster must not list the critical ones.
void allow_full_ejection(bool is_zoned_tcp, cluster_message& cluster) {
  auto& outliers = *cluster.mutable_outlier_detection();
  outliers.mutable_max_ejection_percent()->set_value(100);
  // A TCP retry leaves the zone only by ejection, and only failures to connect count.
  if (is_zoned_tcp) {
    outliers.mutable_consecutive_5xx()->set_value(1);
  } else {
    // A few requests that the application fails with 500 must not eject all of its instances.
    outliers.mutable_enforcing_consecutive_5xx();
    outliers.mutable_enforcing_consecutive_gateway_failure()->set_value(100);
    outliers.mutable_enforcing_failure_percentage()->set_value(100);
    outliers.mutable_failure_percentage_minimum_hosts()->set_value(1);
  }
  auto& balancer = *cluster.mutable_common_lb_config();
  balancer.mutable_healthy_panic_threshold()->set_value(1);
  balancer.mutable_update_merge_window();  // by default, an ejection may wait for a second
}

cluster_message target_cluster(const std::string& name, const m::ProxyTarget& target,
                               const std::string& protocol, bool has_failover, resource_set& out) {
  auto cluster = bare_cluster(name, target.connect_timeout(), protocol);
  cluster.set_alt_stat_name(name);
  // Else Envoy sends traffic to unhealthy instances once they are the majority.
  cluster.mutable_common_lb_config()->mutable_healthy_panic_threshold();
  if (may_eject_all(target))
    allow_full_ejection(target.prefers_locality() && protocol == "tcp", cluster);
  auto assignment = assignment_of(name, target, true);
  if (has_failover)
    assignment.mutable_policy()->mutable_overprovisioning_factor()->set_value(
        until_none_is_healthy);
  if (std::ranges::any_of(target.endpoints(), is_host_name)) {
    resolve_by_dns(cluster);
    *cluster.mutable_load_assignment() = std::move(assignment);
    return cluster;
  }
  cluster.set_type(cluster_message::EDS);
  set_ads_source(*cluster.mutable_eds_cluster_config()->mutable_eds_config());
  const auto& all = out.of(resource_type::endpoints);
  if (const auto known = all.find(name);
      target.has_peer() && known != all.end() && known->second.bytes != serialized(assignment))
    out.warn("cluster " + m::go_quote(name) +
             " is used with different mesh gateway modes; the first one applies");
  const resource_set::placeholder_scope scope(out, target.unknown());
  out.add(resource_type::endpoints, name, assignment);
  return cluster;
}

// Envoy's default of 3 retries at a time would fail most requests that meet a dead instance.
cluster_thresholds& add_thresholds(cluster_message& cluster) {
  auto& thresholds = *cluster.mutable_circuit_breakers()->add_thresholds();
  thresholds.mutable_max_retries()->set_value(1024);
  return thresholds;
}

void set_circuit_breakers(const opaque_config& limits, cluster_thresholds& thresholds) {
  if (const auto count = limits.number("max_connections"))
    thresholds.mutable_max_connections()->set_value(*count);
  if (const auto count = limits.number("max_pending_requests"))
    thresholds.mutable_max_pending_requests()->set_value(*count);
  if (const auto count = limits.number("max_concurrent_requests"))
    thresholds.mutable_max_requests()->set_value(*count);
}

void set_outlier_detection(const opaque_config& check,
                           envoy::config::cluster::v3::OutlierDetection& into) {
  if (check.number("max_failures").value_or(0) > 0 || check.number("enforcing_consecutive_5xx")) {
    // The operator's rule replaces those of allow_full_ejection().
    into.clear_enforcing_consecutive_5xx();
    into.clear_enforcing_consecutive_gateway_failure();
    into.clear_enforcing_failure_percentage();
  }
  if (const auto interval = check.duration("interval").value_or(0); interval > 0)
    values::set_duration(interval, *into.mutable_interval());
  if (const auto time = check.duration("base_ejection_time").value_or(0); time > 0)
    values::set_duration(time, *into.mutable_base_ejection_time());
  if (const auto failures = check.number("max_failures").value_or(0); failures > 0)
    into.mutable_consecutive_5xx()->set_value(failures);
  if (const auto percent = check.number("enforcing_consecutive_5xx"); percent && *percent <= 100)
    into.mutable_enforcing_consecutive_5xx()->set_value(*percent);
  if (const auto percent = check.number("max_ejection_percent"); percent && *percent <= 100)
    into.mutable_max_ejection_percent()->set_value(*percent);
}

void set_ring_sizes(const m::RingHashConfig& wanted, cluster_message::RingHashLbConfig& into) {
  constexpr std::int64_t envoy_default = 1024;
  constexpr std::int64_t envoy_largest = 8'388'608;
  const auto largest = wanted.maximum_ring_size() > 0
                           ? std::min(wanted.maximum_ring_size(), envoy_largest)
                           : envoy_largest;
  const auto smallest = wanted.minimum_ring_size() > 0 ? wanted.minimum_ring_size() : envoy_default;
  into.mutable_minimum_ring_size()->set_value(
      static_cast<std::uint64_t>(std::min(smallest, largest)));
  into.mutable_maximum_ring_size()->set_value(static_cast<std::uint64_t>(largest));
}

}  // namespace

cluster_message make_cluster(const std::string& name, const m::ProxyTarget& target,
                             const std::string& protocol, resource_set& out) {
  return target_cluster(name, target, protocol, false, out);
}

cluster_message make_failover_member(const std::string& name, const m::ProxyTarget& target,
                                     const std::string& protocol, resource_set& out) {
  return target_cluster(name, target, protocol, true, out);
}

cluster_message make_aggregate_cluster(const std::string& name,
                                       const std::vector<std::string>& members,
                                       std::int64_t connect_timeout) {
  envoy::extensions::clusters::aggregate::v3::ClusterConfig settings;
  settings.mutable_clusters()->Assign(members.begin(), members.end());
  cluster_message aggregate;
  aggregate.set_name(name);
  aggregate.set_alt_stat_name(name);
  if (connect_timeout > 0)
    values::set_duration(connect_timeout, *aggregate.mutable_connect_timeout());
  add_thresholds(aggregate);
  aggregate.set_lb_policy(cluster_message::CLUSTER_PROVIDED);
  aggregate.mutable_cluster_type()->set_name("envoy.clusters.aggregate");
  pack(settings, *aggregate.mutable_cluster_type()->mutable_typed_config());
  return aggregate;
}

cluster_message make_static_cluster(const std::string& name, const core_v3::Address& address,
                                    std::int64_t connect_timeout, const std::string& protocol) {
  auto cluster = bare_cluster(name, connect_timeout, protocol);
  cluster.set_type(cluster_message::STATIC);
  if (address.has_socket_address() && !values::is_ip_address(address.socket_address().address()))
    resolve_by_dns(cluster);
  auto& assignment = *cluster.mutable_load_assignment();
  assignment.set_cluster_name(name);
  *assignment.add_endpoints()->add_lb_endpoints()->mutable_endpoint()->mutable_address() = address;
  return cluster;
}

void add_endpoints(const std::string& name, const m::ProxyTarget& target, resource_set& out) {
  if (std::ranges::any_of(target.endpoints(), is_host_name))
    out.warn("cluster " + m::go_quote(name) + ": EDS cannot carry instances with host names");
  const resource_set::placeholder_scope scope(out, target.unknown());
  out.add(resource_type::endpoints, name, assignment_of(name, target, false));
}

void set_upstream_limits(const m::Upstream& definition, cluster_message& cluster) {
  const opaque_config config(definition.config());
  auto& thresholds = add_thresholds(cluster);
  if (const auto limits = config.object("limits"))
    set_circuit_breakers(*limits, thresholds);
  // As in Consul, it is on even without settings.
  auto& outliers = *cluster.mutable_outlier_detection();
  if (const auto check = config.object("passive_health_check"))
    set_outlier_detection(*check, outliers);
}

void set_load_balancer(const m::LoadBalancer& wanted, cluster_message& cluster) {
  const auto& policy = wanted.policy();
  if (policy == "least_request") {
    cluster.set_lb_policy(cluster_message::LEAST_REQUEST);
    if (const auto count = wanted.least_request_config().choice_count(); count > 0)
      cluster.mutable_least_request_lb_config()->mutable_choice_count()->set_value(
          static_cast<std::uint32_t>(std::clamp<std::int64_t>(count, 2, UINT32_MAX)));
  } else if (policy == "ring_hash") {
    cluster.set_lb_policy(cluster_message::RING_HASH);
    if (wanted.has_ring_hash_config())
      set_ring_sizes(wanted.ring_hash_config(), *cluster.mutable_ring_hash_lb_config());
  } else if (policy == "maglev") {
    cluster.set_lb_policy(cluster_message::MAGLEV);
  } else if (policy == "random") {
    cluster.set_lb_policy(cluster_message::RANDOM);
  }
}

void add_cluster(const cluster_message& cluster, resource_set& out) {
  const auto& all = out.of(resource_type::cluster);
  if (const auto known = all.find(cluster.name()); known != all.end()) {
    if (known->second.bytes != serialized(cluster))
      out.warn("cluster " + m::go_quote(cluster.name()) +
               " is used with different settings; the first ones apply");
    return;
  }
  std::vector<std::string> children;
  if (const auto& eds = cluster.eds_cluster_config();
      cluster.type() == cluster_message::EDS && eds.eds_config().has_ads())
    children.push_back(eds.service_name().empty() ? cluster.name() : eds.service_name());
  // Instances with host names would be part of the cluster itself.
  const auto& assignments = out.of(resource_type::endpoints);
  const auto own = children.empty() ? assignments.end() : assignments.find(children.front());
  const resource_set::placeholder_scope scope(
      out, own != assignments.end() && own->second.is_placeholder);
  out.add(resource_type::cluster, cluster.name(), cluster, std::move(children));
}

}  // namespace troupe::gateway::xds
