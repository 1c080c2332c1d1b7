#include <utility>

#include "gateway/xds/resources/authorization.hpp"
#include "gateway/xds/resources/envoy_json.hpp"
#include "gateway/xds/resources/inbound.hpp"
#include "gateway/xds/resources/opaque_config.hpp"
#include "gateway/xds/resources/routes.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway::xds {

namespace {

m::failure custom_listener_refusal(const std::string& why) {
  return {m::errc::failed, "envoy_public_listener_json: " + why};
}

template <class Scope>
bool configures_filter(const Scope& scope, const std::string& filter) {
  return scope.typed_per_filter_config().contains(filter);
}

// A route can replace or disable a filter by its name.
bool overrides_filter(const route_v3::RouteConfiguration& routes, const std::string& filter) {
  bool found = configures_filter(routes, filter);
  for (const auto& host : routes.virtual_hosts()) {
    found = found || configures_filter(host, filter);
    for (const auto& route : host.routes()) {
      found = found || configures_filter(route, filter);
      for (const auto& share : route.route().weighted_clusters().clusters())
        found = found || configures_filter(share, filter);
    }
  }
  return found;
}

m::result<void> protect_requests(const m::ProxyConfig& config, protected_service service,
                                 http_manager& manager, resource_set& out) {
  if (!manager.has_route_config() && !manager.rds().config_source().has_ads())
    return custom_listener_refusal(
        "routes from another source could turn intentions off; use route_config");
  const int own_filters = manager.http_filters_size();
  if (auto authorized = authorize_requests(config, service, manager, out); !authorized)
    return authorized;
  auto guards = manager.http_filters();
  guards.DeleteSubrange(guards.size() - own_filters, own_filters);
  for (const auto& guard : guards) {
    if (overrides_filter(manager.route_config(), guard.name()))
      return custom_listener_refusal("a route overrides the filter " + m::go_quote(guard.name()) +
                                     ", which enforces intentions");
  }
  // An upgrade with filters of its own does not pass http_filters.
  for (auto& upgrade : *manager.mutable_upgrade_configs()) {
    if (upgrade.filters().empty())
      continue;
    auto filters = guards;
    filters.MergeFrom(upgrade.filters());
    *upgrade.mutable_filters() = std::move(filters);
  }
  set_request_normalization(config, manager);
  return {};
}

m::result<void> protect_chain(const m::ProxyConfig& config, const std::string& protocol,
                              listener_v3::FilterChain& chain, resource_set& out) {
  const protected_service service{config.service().proxy().destination_service_name(),
                                  config.intentions(), config.peers()};
  if (auto required = require_mtls(config, {config.leaf(), config.peers()}, protocol, chain, out);
      !required)
    return required;
  // The filter that ends a chain is its last.
  http_manager manager;
  if (protocol == "tcp" || chain.filters().empty() ||
      !chain.filters().rbegin()->typed_config().UnpackTo(&manager)) {
    if (protocol != "tcp")
      out.warn(
          "envoy_public_listener_json has a filter chain without an HTTP connection manager, which "
          "denies callers whose intentions have Permissions");
    return authorize_connections(config, service, chain, out);
  }
  if (auto done = protect_requests(config, service, manager, out); !done)
    return done;
  pack(manager, *chain.mutable_filters()->rbegin()->mutable_typed_config());
  return {};
}

}  // namespace

m::result<listener_v3::Listener> make_custom_public_listener(const m::ProxyConfig& config,
                                                             const std::string& protocol,
                                                             resource_set& out) {
  auto listener = parse_envoy_resource<listener_v3::Listener>(
      opaque_config(config.service().proxy().config()).text("envoy_public_listener_json"));
  if (!listener)
    return custom_listener_refusal(listener.error().detail);
  if (listener->address().socket_address().protocol() !=
      envoy::config::core::v3::SocketAddress::TCP)
    return custom_listener_refusal("a UDP listener cannot enforce mTLS and intentions");
  if (listener->has_fcds_config() ||
      (listener->filter_chains().empty() && !listener->has_default_filter_chain()))
    return custom_listener_refusal("it must list its filter chains");
  for (auto& chain : *listener->mutable_filter_chains()) {
    if (auto done = protect_chain(config, protocol, chain, out); !done)
      return done.error();
  }
  if (listener->has_default_filter_chain()) {
    if (auto done = protect_chain(config, protocol, *listener->mutable_default_filter_chain(), out);
        !done)
      return done.error();
  }
  return listener;
}

}  // namespace troupe::gateway::xds
