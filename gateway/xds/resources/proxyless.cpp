#include "gateway/xds/resources/proxyless.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/listeners.hpp"
#include "gateway/xds/resources/routes.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

void warn_unsupported(const m::ProxyUpstream& upstream, const std::string& what,
                      resource_set& out) {
  out.warn("service " + upstream.name() + ": a proxyless gRPC client does not support " + what);
}

// Failover targets are lower priorities. gRPC rejects a gap in those, and a repeated address.
void add_grpc_endpoints(const m::ProxyUpstream& upstream, const m::ChainResolver& resolver,
                        const std::string& cluster, resource_set& out) {
  envoy::config::endpoint::v3::ClusterLoadAssignment assignment;
  assignment.set_cluster_name(cluster);
  std::set<std::pair<std::string, int>> seen;
  bool is_unknown = false;  // a target that would take the traffic
  const auto add_group = [&](const std::string& id, bool standby) {
    const auto target = upstream.targets().find(id);
    if (target == upstream.targets().end())
      return;
    is_unknown = is_unknown || (target->second.unknown() && assignment.endpoints().empty());
    if (!standby && !target->second.problem().empty())
      out.warn("service " + upstream.name() + ": " + target->second.problem());
    envoy::config::endpoint::v3::LocalityLbEndpoints locality;
    for (const auto& endpoint : target->second.endpoints()) {
      if (endpoint.standby() != standby)
        continue;
      if (!m::is_ip(endpoint.address())) {
        warn_unsupported(upstream, "instances whose address is a host name", out);
      } else if (endpoint.healthy() && seen.emplace(endpoint.address(), endpoint.port()).second) {
        auto& added = *locality.add_lb_endpoints();
        auto& address = *added.mutable_endpoint()->mutable_address()->mutable_socket_address();
        address.set_address(endpoint.address());
        address.set_port_value(static_cast<std::uint32_t>(endpoint.port()));
        added.set_health_status(envoy::config::core::v3::HEALTHY);
        added.mutable_load_balancing_weight()->set_value(
            static_cast<std::uint32_t>(endpoint.weight()));
      }
    }
    if (locality.lb_endpoints().empty())
      return;
    locality.mutable_locality()->set_region(target->second.datacenter());
    locality.mutable_locality()->set_zone(standby ? id + "~standby" : id);
    locality.mutable_load_balancing_weight()->set_value(1);
    locality.set_priority(static_cast<std::uint32_t>(assignment.endpoints_size()));
    *assignment.add_endpoints() = std::move(locality);
  };
  const auto add_target = [&](const std::string& id) {
    add_group(id, false);
    add_group(id, true);
  };
  add_target(resolver.target());
  for (const auto& id : resolver.failover().targets())
    add_target(id);
  const resource_set::placeholder_scope scope(out, is_unknown);
  out.add(resource_type::endpoints, cluster, assignment);
}

void add_grpc_cluster(const m::ProxyUpstream& upstream, const std::string& node_name,
                      const m::ChainNode& node, resource_set& out) {
  cluster_message cluster;
  cluster.set_name(cluster_name_of(upstream, node_name));
  cluster.set_type(cluster_message::EDS);
  set_ads_source(*cluster.mutable_eds_cluster_config()->mutable_eds_config());
  const auto& policy = node.load_balancer().policy();
  if (policy == "ring_hash")
    set_load_balancer(node.load_balancer(), cluster);
  else if (!policy.empty() && policy != "round_robin")
    warn_unsupported(upstream, "the load balancer policy " + policy + ", and uses round_robin",
                     out);
  add_grpc_endpoints(upstream, node.resolver(), cluster.name(), out);
  out.add(resource_type::cluster, cluster.name(), cluster, {cluster.name()});
}

template <class Scope>
bool has_header_changes(const Scope& scope) {
  return !scope.request_headers_to_add().empty() || !scope.request_headers_to_remove().empty() ||
         !scope.response_headers_to_add().empty() || !scope.response_headers_to_remove().empty();
}

// gRPC compares header names with its lower-case metadata keys, which lack the method. Every call
// is a POST, so a list of methods that has it is no condition, and any other never matches.
void adapt_headers_to_grpc(route_v3::RouteMatch& match) {
  google::protobuf::RepeatedPtrField<route_v3::HeaderMatcher> given;
  given.Swap(match.mutable_headers());
  for (auto& header : given) {
    header.set_name(m::folded(header.name()));
    const auto methods = "|" + header.string_match().safe_regex().regex() + "|";
    if (header.name() != ":method" || header.invert_match() ||
        methods.find("|POST|") == std::string::npos)
      *match.add_headers() = std::move(header);
  }
}

// gRPC skips what it does not implement, so that is only reported.
void adapt_route_to_grpc(const m::ProxyUpstream& upstream, route_v3::Route& route,
                         resource_set& out) {
  adapt_headers_to_grpc(*route.mutable_match());
  if (!route.match().query_parameters().empty())
    warn_unsupported(upstream, "routes that match a query parameter", out);
  if (!route.has_route())
    return;
  auto& action = *route.mutable_route();
  if (action.has_timeout())
    *action.mutable_max_stream_duration()->mutable_max_stream_duration() = action.timeout();
  if (action.has_idle_timeout())
    warn_unsupported(upstream, "IdleTimeout", out);
  if (!action.prefix_rewrite().empty() || action.has_regex_rewrite())
    warn_unsupported(upstream, "PrefixRewrite", out);
  bool changes_headers = has_header_changes(route);
  for (const auto& split : action.weighted_clusters().clusters())
    changes_headers = changes_headers || has_header_changes(split);
  if (changes_headers)
    warn_unsupported(upstream, "RequestHeaders and ResponseHeaders", out);
  for (auto& policy : *action.mutable_hash_policy()) {
    if (policy.has_header())
      policy.mutable_header()->set_header_name(m::folded(policy.header().header_name()));
    else
      warn_unsupported(upstream, "hash policies other than by header", out);
  }
  if (!action.retry_policy().retriable_status_codes().empty())
    warn_unsupported(upstream, "RetryOnStatusCodes", out);
  if (action.retry_policy().retry_on().find("connect-failure") != std::string::npos)
    warn_unsupported(upstream, "RetryOnConnectFailure; use RetryOn with \"unavailable\"", out);
  // gRPC rejects zero.
  if (action.retry_policy().has_num_retries() && action.retry_policy().num_retries().value() == 0)
    action.clear_retry_policy();
}

void add_api_listener(const std::string& name, resource_set& out) {
  http_manager manager;
  manager.mutable_rds()->set_route_config_name(name);
  set_ads_source(*manager.mutable_rds()->mutable_config_source());
  auto& router = *manager.add_http_filters();
  router.set_name("envoy.filters.http.router");
  router.mutable_typed_config()->set_type_url(
      "type.googleapis.com/envoy.extensions.filters.http.router.v3.Router");
  listener_v3::Listener listener;
  listener.set_name(name);
  pack(manager, *listener.mutable_api_listener()->mutable_api_listener());
  out.add(resource_type::listener, name, listener, {name});
}

}  // namespace

resource_set build_proxyless_resources(const m::ProxyConfig& config) {
  resource_set out;
  for (const auto& upstream : config.upstreams()) {
    out.set_partial(out.is_partial() || upstream.unknown());
    if (!upstream.has_chain()) {
      out.warn("service " + upstream.name() + ": " + upstream.problem());
      continue;
    }
    for (const auto& [name, node] : upstream.chain().nodes()) {
      if (node.has_resolver())
        add_grpc_cluster(upstream, name, node, out);
    }
    route_v3::RouteConfiguration routes;
    routes.set_name(upstream.definition().destination_name());
    auto& host = *routes.add_virtual_hosts();
    host.set_name(routes.name());
    host.add_domains("*");
    add_chain_routes(upstream, host);
    for (auto& route : *host.mutable_routes())
      adapt_route_to_grpc(upstream, route, out);
    out.add(resource_type::route, routes.name(), routes);
    add_api_listener(routes.name(), out);
  }
  return out;
}

}  // namespace troupe::gateway::xds
