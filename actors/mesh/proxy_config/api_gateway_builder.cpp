#include "actors/mesh/proxy_config/api_gateway_builder.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "actors/mesh/proxy_config/missing_input.hpp"
#include "actors/mesh/proxy_config/upstream_builder.hpp"
#include "messages/config_entry/route_binding.hpp"
#include "messages/mesh/central_config.hpp"

namespace troupe::actors::proxy_config {

namespace {

// The services that a gateway's routes lead to, each built once.
class route_backends {
 public:
  route_backends(const upstream_origin& origin, const m::ProxyConfig& previous,
                 const m::ProxyConfig& gateway, watch_source& watches)
      : origin_(origin), previous_(previous), gateway_(gateway), watches_(watches) {}

  // Replaces each route that is not ready by its previous version, if any. False: there was one.
  template <class Routes>
  bool keep_ready(Routes& routes, const Routes& before) {
    bool is_complete = true;
    Routes ready;
    for (auto& route : routes) {
      if (use_backends_of(route)) {
        *ready.Add() = std::move(route);
        continue;
      }
      is_complete = false;
      const auto old = std::ranges::find_if(
          before, [&](const auto& each) { return each.name() == route.name(); });
      if (old != before.end() && use_backends_of(*old))
        *ready.Add() = *old;
    }
    routes.Swap(&ready);
    return is_complete;
  }

  void move_into(m::ProxyConfig& config) {
    for (auto& [name, upstream] : built_) {
      if (upstream && used_.contains(name))
        *config.add_upstreams() = *std::move(upstream);
    }
  }

 private:
  template <class Route>
  bool use_backends_of(const Route& route) {
    const auto services = m::config_entries::backends_of(route);
    bool is_ready = true;
    for (const auto& service : services)
      is_ready = build(service) && is_ready;  // all lookups start at once
    if (is_ready)
      used_.insert(services.begin(), services.end());
    return is_ready;
  }

  bool build(const std::string& service) {
    const auto [slot, is_new] = built_.try_emplace(service);
    auto& upstream = slot->second;
    if (!is_new)
      return upstream.has_value();
    auto definition = m::gateway_upstream(gateway_.gateway_upstreams(), service);
    *definition.mutable_mesh_gateway() = gateway_.service().proxy().mesh_gateway();
    build_upstream(definition, origin_, watches_, upstream.emplace());
    const auto& before = previous_.upstreams();
    const auto kept = std::ranges::find(before, service, &m::ProxyUpstream::name);
    if (kept != before.end())
      carry_over(*kept, origin_.datacenter, *upstream);
    else if (previous_.has_api_gateway()
                 ? !can_replace({}, *upstream, origin_.datacenter)
                 : upstream->unknown() || is_awaited(*upstream, origin_.datacenter))
      upstream.reset();
    return upstream.has_value();
  }

  const upstream_origin& origin_;
  const m::ProxyConfig& previous_;
  const m::ProxyConfig& gateway_;
  watch_source& watches_;
  std::map<std::string, std::optional<m::ProxyUpstream>> built_;  // unset: still being looked up
  std::set<std::string> used_;
};

}  // namespace

std::optional<m::failure> add_api_gateway_inputs(const agent_facts& agent,
                                                 const m::ProxyConfig* previous,
                                                 watch_source& watches, m::ProxyConfig& config) {
  m::ApiGatewayQuery query;
  query.set_gateway(config.service().service());
  missing_input missing;
  const auto* found =
      missing.require(watches.get<m::ApiGatewayEntries>(std::move(query)), "its config entries");
  if (found == nullptr)
    return missing.why();
  m::config_entries::add_gateway_entries(found->entries(), config);

  const auto& before = previous != nullptr ? *previous : m::ProxyConfig::default_instance();
  const upstream_origin origin{agent.datacenter,
                               agent.node,
                               config.trust_domain(),
                               {},
                               false,
                               origin_of(agent, config).locality};
  route_backends backends(origin, before, config, watches);
  auto& own = *config.mutable_api_gateway();
  const bool has_http =
      backends.keep_ready(*own.mutable_http_routes(), before.api_gateway().http_routes());
  const bool has_tcp =
      backends.keep_ready(*own.mutable_tcp_routes(), before.api_gateway().tcp_routes());
  if (previous == nullptr && !(has_http && has_tcp))
    return m::failure{m::errc::unavailable, "waiting for the services of its routes"};
  backends.move_into(config);
  return std::nullopt;
}

}  // namespace troupe::actors::proxy_config
