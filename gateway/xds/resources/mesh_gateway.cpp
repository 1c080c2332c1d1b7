// A mesh gateway: it chooses a cluster by the SNI of a connection, and does not terminate TLS.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/gateway_addresses.hpp"
#include "gateway/xds/resources/listeners.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/central_config.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

void add_gateway_target(const m::ProxyConfig& config, const std::string& name,
                        const m::ProxyTarget& target, resource_set& out) {
  if (!target.problem().empty())
    out.warn(fmt::format("target {}: {}", m::go_quote(name), target.problem()));
  // An exported service may fail over from any of them.
  auto cluster = make_failover_member(name, target, {}, out);
  // Two attempts that time out fit into a caller's default of 5 s.
  if (target.connect_timeout() <= 0)
    cluster.mutable_connect_timeout()->set_seconds(2);
  set_gateway_options(config, target, cluster, out);
  set_upstream_limits(
      m::gateway_upstream(config.gateway_upstreams(), target.service(), target.peer().peer()),
      cluster);
  // A hash needs a request.
  if (const auto& policy = target.load_balancer().policy();
      policy != "ring_hash" && policy != "maglev")
    set_load_balancer(target.load_balancer(), cluster);
  add_cluster(cluster, out);
}

std::map<std::string, std::uint32_t> clusters_of_route(const m::SniRoute& route,
                                                       resource_set& out) {
  std::map<std::string, std::uint32_t> weights;
  for (const auto& split : route.splits()) {
    const std::vector<std::string> members(split.targets().begin(), split.targets().end());
    if (members.empty())
      continue;
    auto name = members.front();
    if (members.size() > 1) {
      // Not under the local suffix, which a caller could name.
      name = fmt::format("exported~{}~failover", fmt::join(members, "~"));
      add_cluster(make_aggregate_cluster(name, members, 0), out);
    }
    weights[name] += static_cast<std::uint32_t>(std::max(1L, std::lround(split.weight() * 100)));
  }
  return weights;
}

std::string route_stat_prefix(const m::ProxyConfig& config, const std::string& listener,
                              const m::SniRoute& route, const std::string& cluster) {
  const auto& targets = config.mesh_gateway().targets();
  const auto found = targets.find(cluster);
  const auto& target = found == targets.end() ? m::ProxyTarget::default_instance() : found->second;
  if (target.has_peer())
    return fmt::format("mesh_gateway_remote_peered.{}.default.{}", target.service(),
                       target.peer().peer());
  if (!target.mesh_gateway().empty())
    return fmt::format("mesh_gateway_remote.{}.{}", listener, target.datacenter());
  return fmt::format("mesh_gateway_local_peered.{}.default.default.{}",
                     route.sni().substr(0, route.sni().rfind(".default.default.")),
                     config.datacenter());
}

void add_route_chains(const m::ProxyConfig& config, const std::string& name,
                      listener_v3::Listener& listener, resource_set& out) {
  // One chain for all local services, so that they come and go without a change of the listener.
  // The suffix keeps callers from naming the bootstrap's clusters, such as the admin API's.
  const auto local_suffix =
      m::folded(fmt::format(".default.{}.internal.{}", config.datacenter(), config.trust_domain()));
  auto& local = *listener.add_filter_chains();
  local.mutable_filter_chain_match()->add_server_names("*" + local_suffix);
  auto& by_sni = *local.add_filters();
  by_sni.set_name("envoy.filters.network.sni_cluster");
  values::set_type("envoy.extensions.filters.network.sni_cluster.v3.SniCluster",
                   *by_sni.mutable_typed_config());
  add_tcp_proxy(config, "mesh_gateway_local." + name, "unknown-service", local);
  for (const auto& route : config.mesh_gateway().routes()) {
    if (route.sni().ends_with(local_suffix))
      continue;
    const auto clusters = clusters_of_route(route, out);
    if (clusters.empty())
      continue;
    auto& chain = *listener.add_filter_chains();
    chain.mutable_filter_chain_match()->add_server_names(route.sni());
    add_weighted_tcp_proxy(config, route_stat_prefix(config, name, route, clusters.begin()->first),
                           clusters, chain);
  }
  // Without filters it closes the connection.
  listener.mutable_default_filter_chain()->set_name("unknown-service");
}

}  // namespace

m::result<void> add_mesh_gateway(const m::ProxyConfig& config, resource_set& out) {
  for (const auto& warning : config.warnings())
    out.warn(warning);
  for (const auto& [name, target] : config.mesh_gateway().targets())
    add_gateway_target(config, name, target, out);
  for (const auto& bind : bind_addresses_of(config, out)) {
    if (bind.port == 0) {
      out.warn("bind address " + m::go_quote(bind.name) + " has no port");
      continue;
    }
    auto listener = make_listener(config, bind.name, bind.address, bind.port, true);
    add_listener_filter("envoy.filters.listener.tls_inspector",
                        "envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector",
                        listener);
    add_route_chains(config, bind.name, listener, out);
    add_listener(listener, out);
  }
  return {};
}

}  // namespace troupe::gateway::xds
