#include "actors/mesh/proxy_config/mesh_gateway_builder.hpp"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "actors/mesh/proxy_config/gateway_builders.hpp"
#include "actors/mesh/proxy_config/missing_input.hpp"
#include "actors/mesh/proxy_config/remote_targets.hpp"
#include "actors/rpc/consul/cluster_id.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/proxy_targets.hpp"
#include "messages/mesh/reasons.hpp"
#include "messages/peering/names.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::proxy_config {

namespace {

// A health change costs the servers and the agent this many targets, on average at most.
constexpr std::size_t targets_per_watch = 64;

std::string host_and_port(const m::ProxyEndpoint& endpoint) {
  return fmt::format("{}:{}", m::folded(endpoint.address()), endpoint.port());
}

// A connection to a gateway of this datacenter would come back with the same SNI, endlessly. Two
// datacenters may share a WAN address behind a load balancer, but a peer is not trusted that far.
void drop_loops(const m::MeshGatewayConfig& gateway, bool is_imported, m::ProxyTarget& target) {
  const auto is_own = [&](const m::ProxyEndpoint& endpoint) {
    const auto address = host_and_port(endpoint);
    return std::ranges::binary_search(gateway.lan_addresses(), address) ||
           (is_imported && std::ranges::binary_search(gateway.wan_addresses(), address));
  };
  auto& endpoints = *target.mutable_endpoints();
  if (const auto own = std::ranges::find_if(endpoints, is_own); own != endpoints.end()) {
    target.set_problem(host_and_port(*own) + " is left out: it is a gateway of this datacenter");
    endpoints.erase(std::remove_if(own, endpoints.end(), is_own), endpoints.end());
  }
}

void set_found_endpoints(const m::MeshTargetEndpoints& found, const m::MeshGatewayConfig& gateway,
                         m::ProxyTarget& target) {
  *target.mutable_endpoints() = found.endpoints();
  target.set_problem(found.problem());
  drop_loops(gateway, found.is_imported(), target);
}

class gateway_routes {
 public:
  gateway_routes(const m::ProxyConfig* previous, watch_source& watches, m::ProxyConfig& config)
      : before_(
            (previous != nullptr ? *previous : m::ProxyConfig::default_instance()).mesh_gateway()),
        watches_(watches),
        config_(config),
        gateway_(*config.mutable_mesh_gateway()) {}

  void add_own_addresses() {
    const auto& own = config_.service();
    std::set<std::string> lan;
    std::set<std::string> wan;
    if (own.address().empty() || own.address() == "0.0.0.0")
      lan = {fmt::format("127.0.0.1:{}", own.port()), fmt::format("localhost:{}", own.port())};
    else
      lan = {fmt::format("{}:{}", own.address(), own.port())};
    if (const auto* local =
            missing_.unless_absent(watch_mesh_gateways(config_.datacenter(), watches_),
                                   "the gateways of its datacenter")) {
      for (const auto& instance : local->instances()) {
        lan.insert(host_and_port(endpoint_of(instance, false, false)));
        wan.insert(host_and_port(endpoint_of(instance, true, false)));
      }
    }
    gateway_.mutable_lan_addresses()->Assign(lan.begin(), lan.end());
    gateway_.mutable_wan_addresses()->Assign(wan.begin(), wan.end());
  }

  void add_limits() {
    gateway_.set_max_connections(config_.gateway_upstreams().defaults().limits().max_connections());
  }

  void add_datacenters() {
    const auto* known = missing_.unless_absent(watches_.get<m::Datacenters>(m::DatacentersQuery()),
                                               "the list of datacenters");
    if (known == nullptr)
      return;
    for (const auto& name : known->names()) {
      if (m::folded(name) != m::folded(config_.datacenter()))
        add_datacenter(name);
    }
    // Restarted servers do not list a datacenter whose servers are down, but its gateways may work.
    for (const auto& [id, target] : before_.targets()) {
      if (target.service().empty() && !target.endpoints().empty())
        add_datacenter(target.datacenter());
    }
  }

  void add_service(const m::RoutedService& service) {
    if (service.name().find('*') != std::string::npos)
      return;
    const auto& subsets = service.resolver().subsets();
    const auto by_default = subsets.find(service.resolver().default_subset());
    add_subset(service, "", by_default == subsets.end() ? m::ServiceSubset() : by_default->second);
    std::set<std::string> names;
    for (const auto& [name, selection] : subsets)
      names.insert(name);
    for (const auto& name : names)
      add_subset(service, name, subsets.at(name));
  }

  void add_export(const m::RoutedExport& exported) {
    m::SniRoute route;
    for (const auto& split : exported.splits()) {
      m::ProxySplit known;
      known.set_weight(split.weight());
      for (const auto& id : split.targets()) {
        if (gateway_.targets().contains(id))
          known.add_targets(id);
      }
      if (!known.targets().empty())
        *route.add_splits() = std::move(known);
    }
    if (route.splits().empty() || exported.service().find('*') != std::string::npos) {
      config_.add_warnings(fmt::format(
          "the exported service {} has no route: it leads to no mesh service of this datacenter",
          m::go_quote(exported.service())));
      return;
    }
    for (const auto& peer : exported.peers()) {
      route.set_sni(
          m::folded(m::peering::exported_sni(exported.service(), peer, config_.trust_domain())));
      routes_.try_emplace(route.sni(), route);
    }
  }

  void add_exported_snis(const m::MeshRoutes& found) {
    gateway_.mutable_peered_snis()->MergeFrom(found.exported_snis());
    if (found.lists_exported_snis())
      return;
    // Any service may still be exported to a peer. Each peering has a row of imports.
    for (const auto& each : found.imports())
      gateway_.add_peered_snis(
          m::folded(m::peering::exported_sni("*", each.peer(), config_.trust_domain())));
  }

  void add_imports(const m::RoutedImports& imports) {
    gateway_.add_peered_snis(m::folded("*.external." + imports.trust_domain()));
    for (const auto& service : imports.services()) {
      auto& wanted = wanted_.emplace_back();
      wanted.set_id(
          m::folded(m::peer_cluster_name(service, imports.peer(), imports.trust_domain())));
      wanted.set_service(service);
      wanted.set_peer(imports.peer());
      wanted.set_peer_trust_domain(imports.trust_domain());
    }
  }

  // By a hash of the name, so that a new service replaces one watch only.
  void add_endpoints_of_all(bool in_batches) {
    const auto batches =
        std::bit_ceil((wanted_.size() + targets_per_watch - 1) / targets_per_watch);
    std::map<std::size_t, m::MeshEndpointsQuery> queries;
    for (auto& wanted : wanted_) {
      const auto hash = std::hash<std::string>()(wanted.service());
      *queries[in_batches ? hash % batches : hash].add_targets() = std::move(wanted);
    }
    for (auto& [hash, query] : queries) {
      query.mutable_options()->set_consistency(m::STALE);
      query.set_takes_chunks(true);
      add_endpoints_of(query);
    }
    for (auto& [sni, route] : routes_)
      *gateway_.add_routes() = std::move(route);
  }

  const std::optional<m::failure>& why_incomplete() const { return missing_.why(); }

 private:
  // Null: the SNI is taken.
  m::ProxyTarget* add_route(const std::string& sni, const std::string& id) {
    if (gateway_.targets().contains(id))
      return nullptr;
    const auto [route, is_new] = routes_.try_emplace(sni);
    if (!is_new)
      return nullptr;
    route->second.set_sni(sni);
    auto& split = *route->second.add_splits();
    split.set_weight(100);
    split.add_targets(id);
    return &(*gateway_.mutable_targets())[id];
  }

  // The watch outlasts an outage, and with it the last gateways.
  void add_datacenter(const std::string& name) {
    const auto id = m::folded(name + ".internal." + config_.trust_domain());
    auto* target = add_route("*." + id, id);
    if (target == nullptr)
      return;
    target->set_datacenter(name);
    target->set_mesh_gateway("remote");
    const auto* gateways =
        require_for(*target, watch_mesh_gateways(name, watches_), "its gateways");
    if (gateways == nullptr)
      return;
    add_endpoints(gateways->instances(), true, false, *target);
    if (target->endpoints().empty() && gateways->meta().filtered())
      set_problem(*target, m::error_reason::permission_denied,
                  "the token lacks service:read or node:read for its mesh gateways");
    else if (target->endpoints().empty())
      set_problem(*target, m::reasons::no_mesh_gateway, name + " has no mesh gateway");
    drop_loops(gateway_, false, *target);
  }

  void add_subset(const m::RoutedService& service, const std::string& subset,
                  const m::ServiceSubset& selection) {
    const auto id =
        m::folded(fmt::format("{}{}{}.default.{}.internal.{}", subset, subset.empty() ? "" : ".",
                              service.name(), config_.datacenter(), config_.trust_domain()));
    auto* target = add_route(id, id);
    if (target == nullptr)
      return;
    target->set_service(service.name());
    target->set_datacenter(config_.datacenter());
    target->set_connect_timeout(service.resolver().connect_timeout());
    if (service.resolver().has_load_balancer())
      *target->mutable_load_balancer() = service.resolver().load_balancer();
    auto& wanted = wanted_.emplace_back();
    wanted.set_id(id);
    wanted.set_service(service.name());
    wanted.set_filter(selection.filter());
    wanted.set_only_passing(selection.only_passing());
  }

  // An imported service has a target only while its instances name an SNI.
  m::ProxyTarget* target_for(const m::MeshTargetSelector& wanted, const std::string& sni) {
    if (wanted.peer().empty())
      return &gateway_.mutable_targets()->at(wanted.id());
    auto* target = sni.empty() ? nullptr : add_route(m::folded(sni), wanted.id());
    if (target == nullptr)
      return nullptr;
    target->set_service(wanted.service());
    target->set_sni(sni);
    target->set_mesh_gateway("remote");
    target->mutable_peer()->set_peer(wanted.peer());
    return target;
  }

  void add_endpoints_of(const m::MeshEndpointsQuery& query) {
    const auto input = watches_.get<m::MeshEndpoints>(query);
    const auto* found = missing_.unless_absent(input, "the instances of its datacenter");
    const auto* failure = input.failure();
    const bool is_known = found != nullptr && found->targets_size() == query.targets_size();
    for (int at = 0; at < query.targets_size(); ++at) {
      const auto& wanted = query.targets(at);
      if (is_known) {
        if (auto* target = target_for(wanted, found->targets(at).imported_sni()))
          set_found_endpoints(found->targets(at), gateway_, *target);
        continue;
      }
      const auto old = before_.targets().find(wanted.id());
      const auto& kept =
          old == before_.targets().end() ? m::ProxyTarget::default_instance() : old->second;
      if (auto* target = target_for(wanted, kept.sni())) {
        *target->mutable_endpoints() = kept.endpoints();
        target->set_problem(failure != nullptr ? m::text_of(*failure) : kept.problem());
      }
    }
  }

  const m::MeshGatewayConfig& before_;
  watch_source& watches_;
  m::ProxyConfig& config_;
  m::MeshGatewayConfig& gateway_;
  std::map<std::string, m::SniRoute> routes_;
  std::vector<m::MeshTargetSelector> wanted_;
  missing_input missing_;
};

}  // namespace

std::optional<m::failure> add_mesh_gateway_inputs(const agent_facts& agent,
                                                  const m::ProxyConfig* previous,
                                                  watch_source& watches, m::ProxyConfig& config) {
  m::MeshRoutesQuery query;
  query.mutable_options()->set_consistency(m::STALE);
  query.set_datacenter(agent.datacenter);
  const auto routed = watches.get<m::MeshRoutes>(std::move(query));
  if (routed.failure() != nullptr && routed.failure()->code == m::errc::unknown_request &&
      routed.failure()->reason == m::error_reason::none)
    return m::failure{m::errc::failed, "servers up to 0.10.0 cannot configure mesh gateways"};
  gateway_routes routes(previous, watches, config);
  routes.add_own_addresses();
  routes.add_limits();
  routes.add_datacenters();
  missing_input missing;
  const auto* found = missing.require(routed, "the services of its datacenter");
  if (found == nullptr)
    return missing.why();
  if (config.trust_domain().empty())
    return m::failure{m::errc::unavailable, "waiting for the CA roots"};
  for (const auto& service : found->services())
    routes.add_service(service);
  for (const auto& exported : found->exports())
    routes.add_export(exported);
  routes.add_exported_snis(*found);
  for (const auto& imports : found->imports())
    routes.add_imports(imports);
  routes.add_endpoints_of_all(found->meta().cluster_id() != consul::consul_cluster_id);
  if (config.service().meta().contains("consul-wan-federation"))
    config.add_warnings(
        "the Meta key consul-wan-federation has no effect: servers connect directly");
  if (config.mesh().peering().peer_through_mesh_gateways())
    config.add_warnings("PeerThroughMeshGateways has no effect: servers connect directly");
  if (found->hides_exports())
    config.add_warnings("exported services have no routes: the token lacks mesh:read");
  if (found->meta().filtered())
    config.add_warnings("some services have no routes: the token lacks service:read for them");
  return previous == nullptr ? routes.why_incomplete() : std::nullopt;
}

std::optional<m::endpoint_list> gateway_endpoints(const m::MeshTargetEndpoints& found,
                                                  const m::MeshGatewayConfig& gateway) {
  const auto known = gateway.targets().find(found.id());
  m::ProxyTarget next;
  set_found_endpoints(found, gateway, next);
  if (known == gateway.targets().end() || next.problem() != known->second.problem() ||
      found.imported_sni() != known->second.sni())
    return std::nullopt;
  return std::move(*next.mutable_endpoints());
}

}  // namespace troupe::actors::proxy_config
