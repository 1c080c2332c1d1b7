// The clusters of an upstream: one for each resolver of its chain, and more for failover.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/dead_instances.hpp"
#include "gateway/xds/resources/endpoint_updates.hpp"
#include "gateway/xds/resources/envoy_json.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/opaque_config.hpp"
#include "gateway/xds/resources/routes.hpp"
#include "gateway/xds/resources/settings_report.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/mesh/proxy_targets.hpp"

namespace troupe::gateway::xds {

namespace {

// Nothing: the upstream sets none.
std::optional<m::result<cluster_message>> custom_cluster(const m::ProxyUpstream& upstream) {
  const auto& json = opaque_config(upstream.definition().config()).text("envoy_cluster_json");
  if (json.empty())
    return std::nullopt;
  if (upstream.has_chain() && !upstream.chain().default_())
    return m::failure{m::errc::failed, "the service has a router, a splitter or a resolver"};
  auto cluster = parse_envoy_resource<cluster_message>(json);
  if (cluster && !cluster->transport_socket_matches().empty())
    return m::failure{m::errc::failed, "its transport_socket_matches would bypass mTLS"};
  return cluster;
}

const m::ProxyTarget& target_of(const m::ProxyUpstream& upstream, const std::string& id) {
  const auto found = upstream.targets().find(id);
  return found == upstream.targets().end() ? m::ProxyTarget::default_instance() : found->second;
}

std::string default_target_id(const m::ProxyUpstream& upstream) {
  if (!upstream.splits().empty() && !upstream.splits(0).targets().empty())
    return upstream.splits(0).targets(0);
  const auto& nodes = upstream.chain().nodes();
  if (const auto start = nodes.find(upstream.chain().start_node()); start != nodes.end())
    return start->second.resolver().target();
  return upstream.targets().size() == 1 ? upstream.targets().begin()->first : std::string();
}

class upstream_cluster_builder {
 public:
  upstream_cluster_builder(const m::ProxyConfig& config, const m::ProxyUpstream& upstream,
                           resource_set& out)
      : config_(config), upstream_(upstream), protocol_(protocol_of(upstream)), out_(out) {}

  m::result<void> add_custom(cluster_message cluster) {
    const auto id = default_target_id(upstream_);
    const auto& target = target_of(upstream_, id);
    if (const auto& eds = cluster.eds_cluster_config(); eds.eds_config().has_ads())
      add_endpoints(eds.service_name().empty() ? cluster.name() : eds.service_name(), target, out_);
    return add_with_mtls(cluster, target);
  }

  m::result<void> add_single(const std::string& id, const m::LoadBalancer& balancer) {
    const auto& target = target_of(upstream_, id);
    return add_generated(make_cluster(target_cluster_name(upstream_, id), target, protocol_, out_),
                         target, balancer);
  }

  m::result<void> add_resolver(const m::ChainNode& node) {
    const auto& resolver = node.resolver();
    if (resolver.failover().targets().empty())
      return add_single(resolver.target(), node.load_balancer());
    std::vector<std::string> ids{resolver.target()};
    for (const auto& id : resolver.failover().targets()) {
      if (std::ranges::find(ids, id) == ids.end())
        ids.push_back(id);
    }
    std::vector<std::string> members;
    for (const auto& id : ids) {
      const auto name = "failover-target~" + target_cluster_name(upstream_, id);
      const auto& target = target_of(upstream_, id);
      members.push_back(name);
      auto member = make_failover_member(name, target, protocol_, out_);
      // The health of a disconnected peer's services is not known, so errors must lead onward.
      if (target.has_peer() && id != ids.back())
        member.mutable_outlier_detection()->mutable_max_ejection_percent()->set_value(100);
      if (auto added = add_generated(std::move(member), target, node.load_balancer()); !added)
        return added;
    }
    add_cluster(make_aggregate_cluster(target_cluster_name(upstream_, resolver.target()), members,
                                       resolver.connect_timeout()),
                out_);
    return {};
  }

 private:
  m::result<void> add_generated(cluster_message cluster, const m::ProxyTarget& target,
                                const m::LoadBalancer& balancer) {
    set_upstream_limits(upstream_.definition(), cluster);
    set_load_balancer(balancer, cluster);
    set_unacknowledged_timeout(config_, protocol_, cluster);
    const auto wait =
        opaque_config(config_.service().proxy().config()).number("xds_fetch_timeout_ms");
    if (wait && cluster.has_eds_cluster_config())
      values::set_duration(*wait * values::ns_per_ms, *cluster.mutable_eds_cluster_config()
                                                           ->mutable_eds_config()
                                                           ->mutable_initial_fetch_timeout());
    return add_with_mtls(cluster, target);
  }

  m::result<void> add_with_mtls(cluster_message& cluster, const m::ProxyTarget& target) {
    if (auto dialed = dial_with_mtls(config_, target, *cluster.mutable_transport_socket(), out_);
        !dialed)
      return dialed;
    add_cluster(cluster, out_);
    return {};
  }

  const m::ProxyConfig& config_;
  const m::ProxyUpstream& upstream_;
  std::string protocol_;
  resource_set& out_;
};

}  // namespace

std::string target_cluster_name(const m::ProxyUpstream& upstream, const std::string& id) {
  const auto& chain = upstream.chain();
  const auto found = chain.targets().find(id);
  const auto& target = target_of(upstream, id);
  auto name = found == chain.targets().end() ? target.sni() : found->second.name();
  if (target.has_peer() && (found == chain.targets().end() || name.empty())) {
    const auto& peer = target.peer();
    name = peer.trust_domain().empty()
               ? id
               : m::peer_cluster_name(target.service(), peer.peer(), peer.trust_domain());
  }
  return chain.customization_hash().empty() ? name : chain.customization_hash() + "~" + name;
}

std::string cluster_name_of(const m::ProxyUpstream& upstream, const std::string& node) {
  const auto& nodes = upstream.chain().nodes();
  const auto found = nodes.find(node);
  const auto id =
      found == nodes.end() ? default_target_id(upstream) : found->second.resolver().target();
  if (id.empty())
    return {};
  if (const auto custom = custom_cluster(upstream); custom && *custom)
    return (*custom)->name();
  return target_cluster_name(upstream, id);
}

std::string protocol_of(const m::ProxyUpstream& upstream) {
  auto protocol = opaque_config(upstream.definition().config()).protocol();
  if (protocol.empty())
    protocol = upstream.has_chain() ? upstream.chain().protocol() : upstream.protocol();
  return protocol == "http" || values::is_http2(protocol) ? protocol : "tcp";
}

m::result<void> add_upstream_clusters(const m::ProxyConfig& config,
                                      const m::ProxyUpstream& upstream, resource_set& out) {
  report_upstream(upstream, out);
  report_routes(upstream, out);
  if (cluster_name_of(upstream).empty())
    return {};
  upstream_cluster_builder builder(config, upstream, out);
  if (auto custom = custom_cluster(upstream)) {
    if (*custom)
      return builder.add_custom(**std::move(custom));
    out.warn(about(upstream) + "envoy_cluster_json is ignored: " + custom->error().detail);
  }
  if (!upstream.has_chain())
    return builder.add_single(default_target_id(upstream), {});
  // In a fixed order, because resolvers may share a failover target.
  std::set<std::string> resolvers;
  for (const auto& [name, node] : upstream.chain().nodes()) {
    if (node.has_resolver())
      resolvers.insert(name);
  }
  for (const auto& name : resolvers) {
    if (auto added = builder.add_resolver(upstream.chain().nodes().at(name)); !added)
      return added;
  }
  return {};
}

}  // namespace troupe::gateway::xds
