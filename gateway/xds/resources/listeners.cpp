#include "gateway/xds/resources/listeners.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "gateway/xds/resources/access_logs.hpp"
#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/dead_instances.hpp"
#include "gateway/xds/resources/envoy_json.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/opaque_config.hpp"
#include "gateway/xds/resources/routes.hpp"
#include "gateway/xds/resources/settings_report.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/envoy/grpc_stats.pb.h"
#include "messages/envoy/tcp_proxy.pb.h"

namespace troupe::gateway::xds {

namespace {

// report_settings() warns of settings that give no log.
template <class Owner>
void add_access_log(const m::ProxyConfig& config, Owner& owner) {
  const auto& wanted = config.service().proxy().access_logs();
  if (!wanted.enabled())
    return;
  if (auto log = make_access_log(wanted))
    *owner.add_access_log() = *std::move(log);
}

listener_v3::Listener bare_listener(const m::ProxyConfig& config, std::string name,
                                    bool is_inbound) {
  listener_v3::Listener listener;
  listener.set_name(std::move(name));
  listener.set_traffic_direction(is_inbound ? envoy::config::core::v3::INBOUND
                                            : envoy::config::core::v3::OUTBOUND);
  if (!config.service().proxy().access_logs().disable_listener_logs())
    add_access_log(config, listener);
  // Only connections that match no filter chain: the chains log the others.
  for (auto& log : *listener.mutable_access_log()) {
    log.set_name("Consul Listener Log");
    log.mutable_filter()->mutable_response_flag_filter()->add_flags("NR");
  }
  return listener;
}

// Envoy's statsd sinks cannot take a colon.
std::string without_colons(std::string stat_prefix) {
  std::ranges::replace(stat_prefix, ':', '_');
  return stat_prefix;
}

void collect_route_names(const listener_v3::FilterChain& chain, std::vector<std::string>& names) {
  for (const auto& filter : chain.filters()) {
    http_manager manager;
    if (filter.typed_config().UnpackTo(&manager) && manager.rds().config_source().has_ads() &&
        std::ranges::find(names, manager.rds().route_config_name()) == names.end())
      names.push_back(manager.rds().route_config_name());
  }
}

void add_grpc_filters(http_manager& manager) {
  envoy::extensions::filters::http::grpc_stats::v3::FilterConfig settings;
  settings.mutable_stats_for_all_methods()->set_value(true);
  auto& stats = *manager.add_http_filters();
  stats.set_name("envoy.filters.http.grpc_stats");
  pack(settings, *stats.mutable_typed_config());
  auto& bridge = *manager.add_http_filters();
  bridge.set_name("envoy.filters.http.grpc_http1_bridge");
  values::set_type("envoy.extensions.filters.http.grpc_http1_bridge.v3.Config",
                   *bridge.mutable_typed_config());
}

void set_tracing(const opaque_config& settings, http_manager& manager) {
  const auto& json = settings.text("envoy_listener_tracing_json");
  if (!json.empty() && parse_envoy_json(json, *manager.mutable_tracing()))
    return;
  // Envoy joins the traces that applications start, and starts none.
  manager.clear_tracing();
  manager.mutable_tracing()->mutable_random_sampling();
}

std::string upstream_stat_prefix(const m::ProxyUpstream& upstream) {
  if (const auto& wanted = upstream.definition(); !wanted.destination_peer().empty())
    return fmt::format("upstream_peered.{}.default.{}", wanted.destination_name(),
                       wanted.destination_peer());
  if (!upstream.has_chain() || upstream.definition().destination_type() == "prepared_query")
    return "upstream." + upstream.name();
  return fmt::format("upstream.{}.default.default.{}", upstream.chain().service_name(),
                     upstream.chain().datacenter());
}

}  // namespace

listener_v3::Listener make_listener(const m::ProxyConfig& config, const std::string& name,
                                    const std::string& address, int port, bool is_inbound) {
  auto listener = bare_listener(config, fmt::format("{}:{}:{}", name, address, port), is_inbound);
  values::set_address(address, port, *listener.mutable_address());
  return listener;
}

listener_v3::Listener make_pipe_listener(const m::ProxyConfig& config, const std::string& name,
                                         const envoy::config::core::v3::Pipe& pipe,
                                         bool is_inbound) {
  auto listener = bare_listener(config, name + ":" + pipe.path(), is_inbound);
  *listener.mutable_address()->mutable_pipe() = pipe;
  return listener;
}

void add_listener_filter(const std::string& name, const std::string& type,
                         listener_v3::Listener& listener) {
  auto& filter = *listener.add_listener_filters();
  filter.set_name(name);
  values::set_type(type, *filter.mutable_typed_config());
}

void add_listener(const listener_v3::Listener& listener, resource_set& out) {
  std::vector<std::string> routes;
  for (const auto& chain : listener.filter_chains())
    collect_route_names(chain, routes);
  collect_route_names(listener.default_filter_chain(), routes);
  out.add(resource_type::listener, listener.name(), listener, std::move(routes));
}

void add_tcp_proxy(const m::ProxyConfig& config, const std::string& stat_prefix,
                   const std::string& cluster, listener_v3::FilterChain& chain) {
  add_weighted_tcp_proxy(config, stat_prefix, {{cluster, 1}}, chain);
}

void add_weighted_tcp_proxy(const m::ProxyConfig& config, const std::string& stat_prefix,
                            const std::map<std::string, std::uint32_t>& clusters,
                            listener_v3::FilterChain& chain) {
  envoy::extensions::filters::network::tcp_proxy::v3::TcpProxy proxy;
  proxy.set_stat_prefix(without_colons(stat_prefix));
  // Envoy retries only before it has passed on any data. The local application has no alternative.
  if (!clusters.contains("local_app"))
    proxy.mutable_max_connect_attempts()->set_value(5);
  if (clusters.size() == 1) {
    proxy.set_cluster(clusters.begin()->first);
  } else {
    for (const auto& [name, weight] : clusters) {
      auto& added = *proxy.mutable_weighted_clusters()->add_clusters();
      added.set_name(name);
      added.set_weight(weight);
    }
  }
  add_access_log(config, proxy);
  auto& filter = *chain.add_filters();
  filter.set_name("envoy.filters.network.tcp_proxy");
  pack(proxy, *filter.mutable_typed_config());
}

void add_http_manager(http_manager manager, listener_v3::FilterChain& chain) {
  auto& router = *manager.add_http_filters();
  router.set_name("envoy.filters.http.router");
  values::set_type("envoy.extensions.filters.http.router.v3.Router",
                   *router.mutable_typed_config());
  auto& filter = *chain.add_filters();
  filter.set_name("envoy.filters.network.http_connection_manager");
  pack(manager, *filter.mutable_typed_config());
}

m::result<http_manager> make_http_manager(const m::ProxyConfig& config,
                                          const std::string& stat_prefix,
                                          const std::string& protocol,
                                          const std::string& route_name) {
  const opaque_config settings(config.service().proxy().config());
  http_manager manager;
  manager.set_stat_prefix(without_colons(stat_prefix));
  manager.add_upgrade_configs()->set_upgrade_type("websocket");
  add_access_log(config, manager);
  set_tracing(settings, manager);
  if (values::is_http2(protocol))
    manager.mutable_http2_protocol_options();
  if (protocol == "grpc")
    add_grpc_filters(manager);
  if (const auto size = settings.number("max_request_headers_kb").value_or(0);
      size > 0 && size <= largest_headers_kb)
    manager.mutable_max_request_headers_kb()->set_value(size);
  if (route_name.empty())
    return manager;
  manager.mutable_rds()->set_route_config_name(route_name);
  auto& source = *manager.mutable_rds()->mutable_config_source();
  set_ads_source(source);
  if (const auto wait = settings.number("xds_fetch_timeout_ms"))
    values::set_duration(*wait * values::ns_per_ms, *source.mutable_initial_fetch_timeout());
  return manager;
}

void set_request_normalization(const m::ProxyConfig& config, http_manager& manager) {
  using protocol_options = envoy::config::core::v3::HttpProtocolOptions;
  const auto& wanted = config.mesh().http().incoming().request_normalization();
  if (!wanted.insecure_disable_path_normalization())
    manager.mutable_normalize_path()->set_value(true);
  if (wanted.merge_slashes())
    manager.set_merge_slashes(true);
  if (auto action = http_manager::IMPLEMENTATION_SPECIFIC_DEFAULT;
      http_manager::PathWithEscapedSlashesAction_Parse(wanted.path_with_escaped_slashes_action(),
                                                       &action))
    manager.set_path_with_escaped_slashes_action(action);
  if (auto action = protocol_options::ALLOW; protocol_options::HeadersWithUnderscoresAction_Parse(
          wanted.headers_with_underscores_action(), &action))
    manager.mutable_common_http_protocol_options()->set_headers_with_underscores_action(action);
}

void set_inbound_http_rules(const m::ProxyConfig& config, http_manager& manager) {
  set_request_normalization(config, manager);
  if (config.mesh().http().sanitize_x_forwarded_client_cert())
    return;
  manager.set_forward_client_cert_details(http_manager::APPEND_FORWARD);
  auto& details = *manager.mutable_set_current_client_cert_details();
  details.mutable_subject()->set_value(true);
  details.set_cert(true);
  details.set_chain(true);
  details.set_dns(true);
  details.set_uri(true);
}

void add_upstream_routes(const m::ProxyConfig& config, const m::ProxyUpstream& upstream,
                         resource_set& out) {
  route_v3::RouteConfiguration routes;
  routes.set_name(upstream.name());
  if (config.mesh().validate_clusters())
    routes.mutable_validate_clusters()->set_value(true);
  auto& host = *routes.add_virtual_hosts();
  host.set_name(upstream.name());
  host.add_domains("*");
  add_chain_routes(upstream, host);
  add_retrying_routes(config, std::move(routes), out);
}

m::result<void> add_upstream_filter(const m::ProxyConfig& config, const m::ProxyUpstream& upstream,
                                    listener_v3::FilterChain& chain, resource_set& out) {
  const auto protocol = protocol_of(upstream);
  if (protocol == "tcp") {
    // Without a cluster, a name that none has makes Envoy close each connection.
    const auto cluster = cluster_name_of(upstream);
    add_tcp_proxy(config, upstream_stat_prefix(upstream),
                  cluster.empty() ? "unavailable~" + upstream.name() : cluster, chain);
    retry_beyond_zone(upstream, chain);
    return {};
  }
  // By RDS even without a router, so that adding one leaves the listener as it is.
  auto manager =
      make_http_manager(config, upstream_stat_prefix(upstream), protocol, upstream.name());
  if (!manager)
    return manager.error();
  add_http_manager(*std::move(manager), chain);
  add_upstream_routes(config, upstream, out);
  return {};
}

}  // namespace troupe::gateway::xds
