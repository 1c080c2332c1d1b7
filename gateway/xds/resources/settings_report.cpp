#include "gateway/xds/resources/settings_report.hpp"

#include <algorithm>
#include <span>
#include <string_view>

#include <fmt/format.h>

#include "gateway/xds/resources/access_logs.hpp"
#include "gateway/xds/resources/envoy_json.hpp"
#include "gateway/xds/resources/listeners.hpp"
#include "gateway/xds/resources/opaque_config.hpp"
#include "gateway/xds/resources/tls_report.hpp"
#include "messages/config_entry/envoy_defects.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/client_address.hpp"

namespace troupe::gateway::xds {

namespace {

enum class value_kind : std::uint8_t { any, text, number, duration, object, protocol, balance };

struct config_key {
  std::string_view name;
  value_kind kind = value_kind::any;
  std::uint32_t largest = INT32_MAX;
};

constexpr config_key common_keys[] = {
    {"protocol", value_kind::protocol},
    {"max_request_headers_kb", value_kind::number, largest_headers_kb},
    {"unacknowledged_timeout_ms", value_kind::number},
    {"xds_fetch_timeout_ms", value_kind::number},
    {"envoy_listener_tracing_json", value_kind::text},
    {"audit_connections"},        // reported with the intentions
    {"disable_traffic_reports"},  // Envoy sends none
    // proxy-defaults sets these for all API and ingress gateways.
    {m::trusted_hops_key},
    {m::proxy_protocol_key},
    // `connect envoy` reads these for the bootstrap.
    {"envoy_bootstrap_json_tpl"},
    {"envoy_dogstatsd_url"},
    {"envoy_extra_static_clusters_json"},
    {"envoy_extra_static_listeners_json"},
    {"envoy_extra_stats_sinks_json"},
    {"envoy_prometheus_bind_addr"},
    {"envoy_ready_bind_addr"},
    {"envoy_stats_bind_addr"},
    {"envoy_stats_config_json"},
    {"envoy_stats_flush_interval"},
    {"envoy_stats_tags"},
    {"envoy_statsd_url"},
    {"envoy_tracing_json"}};

constexpr config_key sidecar_keys[] = {{"bind_address", value_kind::text},
                                       {"bind_port", value_kind::number, 65535},
                                       {"local_connect_timeout_ms", value_kind::number},
                                       {"local_request_timeout_ms", value_kind::number},
                                       {"local_idle_timeout_ms", value_kind::number},
                                       {"max_inbound_connections", value_kind::number},
                                       {"balance_inbound_connections", value_kind::balance},
                                       {"envoy_public_listener_json", value_kind::text},
                                       {"envoy_local_cluster_json", value_kind::text}};

constexpr config_key gateway_keys[] = {
    {"connect_timeout_ms", value_kind::number},
    {"envoy_dns_discovery_type", value_kind::text},
    {"envoy_gateway_bind_addresses"},
    {"envoy_gateway_bind_tagged_addresses"},
    {"envoy_gateway_no_default_bind"},
    {"envoy_gateway_remote_tcp_enable_keepalive"},
    {"envoy_gateway_remote_tcp_keepalive_interval", value_kind::number},
    {"envoy_gateway_remote_tcp_keepalive_probes", value_kind::number},
    {"envoy_gateway_remote_tcp_keepalive_time", value_kind::number},
    {"envoy_mesh_gateway_bind_addresses"},
    {"envoy_mesh_gateway_bind_tagged_addresses"},
    {"envoy_mesh_gateway_no_default_bind"}};

constexpr config_key upstream_keys[] = {{"protocol", value_kind::protocol},
                                        {"connect_timeout_ms", value_kind::number},
                                        {"balance_outbound_connections", value_kind::balance},
                                        {"limits", value_kind::object},
                                        {"passive_health_check", value_kind::object},
                                        {"mesh_gateway", value_kind::object},
                                        {"envoy_listener_json", value_kind::text},
                                        {"envoy_cluster_json", value_kind::text}};

constexpr config_key limit_keys[] = {{"max_connections", value_kind::number},
                                     {"max_pending_requests", value_kind::number},
                                     {"max_concurrent_requests", value_kind::number}};

constexpr config_key outlier_keys[] = {{"interval", value_kind::duration},
                                       {"base_ejection_time", value_kind::duration},
                                       {"max_failures", value_kind::number},
                                       {"enforcing_consecutive_5xx", value_kind::number, 100},
                                       {"max_ejection_percent", value_kind::number, 100}};

// What the value must be; empty: it is so.
std::string expectation(const opaque_config& config, const std::string& key,
                        const config_key& rule) {
  const auto* value = config.find(key);
  if (value == nullptr || (value->has_string_value() && value->string_value().empty()))
    return {};
  switch (rule.kind) {
    case value_kind::any:
      return {};
    case value_kind::text:
      return value->has_string_value() ? "" : "a string";
    case value_kind::number:
      if (const auto number = config.number(key); number && *number <= rule.largest)
        return {};
      return fmt::format("a whole number from 0 to {}", rule.largest);
    case value_kind::duration:
      return config.duration(key) ? "" : "a duration such as \"10s\", of at least 1 ms";
    case value_kind::object:
      return config.object(key) ? "" : "an object";
    case value_kind::protocol:
      return config.protocol().empty() ? "tcp, http, http2 or grpc" : "";
    case value_kind::balance:
      return config.text(key) == "exact_balance" ? "" : "\"exact_balance\"";
  }
  return {};
}

// Values are not quoted: they may be secrets.
void report_keys(const std::string& owner, const opaque_config& config,
                 std::initializer_list<std::span<const config_key>> tables, resource_set& out) {
  for (const auto& field : config.fields().fields()) {
    const auto& key = field.first;
    const config_key* rule = nullptr;
    for (const auto table : tables) {
      const auto found = std::ranges::find_if(
          table, [&](const config_key& known) { return is_same_key(known.name, key); });
      if (found != table.end())
        rule = &*found;
    }
    if (rule == nullptr)
      out.warn(fmt::format("{} key {} has no effect on this proxy", owner, m::go_quote(key)));
    else if (const auto expected = expectation(config, key, *rule); !expected.empty())
      out.warn(
          fmt::format("{} key {} is ignored: it must be {}", owner, m::go_quote(key), expected));
  }
}

// Not Mode and TransparentProxy, which proxy-defaults sets for a whole mesh.
void report_sidecar_fields(const m::ServiceProxy& proxy, resource_set& out) {
  const auto report = [&out](bool is_set, std::string_view field) {
    if (is_set)
      out.warn(fmt::format("{} has no effect on a gateway", field));
  };
  report(proxy.expose().checks() || !proxy.expose().paths().empty(), "Expose");
  report(proxy.mutual_tls_mode() == "permissive", "MutualTLSMode");
  report(!std::ranges::all_of(proxy.upstreams(), &m::Upstream::centrally_configured), "Upstreams");
  report(!proxy.local_service_address().empty(), "LocalServiceAddress");
  report(proxy.local_service_port() != 0, "LocalServicePort");
  report(!proxy.local_service_socket_path().empty(), "LocalServiceSocketPath");
}

void report_gateway_upstream(m::UpstreamSettings settings, resource_set& out) {
  settings.clear_name();
  settings.clear_peer();
  settings.clear_limits();
  settings.clear_passive_health_check();
  if (settings.mesh_gateway().mode().empty())
    settings.clear_mesh_gateway();
  if (settings.ByteSizeLong() > 0)
    out.warn("of UpstreamConfig, only Limits and PassiveHealthCheck have an effect on a gateway");
}

void report_load_balancer(const std::string& owner, const m::LoadBalancer& wanted,
                          resource_set& out) {
  constexpr std::int64_t largest_ring = 8'388'608;
  const auto& ring = wanted.ring_hash_config();
  const auto largest = ring.maximum_ring_size() == 0 ? largest_ring : ring.maximum_ring_size();
  if (ring.minimum_ring_size() < 0 || ring.minimum_ring_size() > largest || largest > largest_ring)
    out.warn(fmt::format("{}RingHashConfig is adjusted to 0 < minimum <= maximum <= {}", owner,
                         largest_ring));
  if (const auto count = wanted.least_request_config().choice_count(); count < 0 || count == 1)
    out.warn(owner + "ChoiceCount is raised to 2");
}

}  // namespace

void report_settings(const m::ProxyConfig& config, resource_set& out) {
  const auto& service = config.service();
  const opaque_config settings(service.proxy().config());
  if (service.kind() == "connect-proxy") {
    report_keys("Config", settings, {common_keys, sidecar_keys}, out);
  } else {
    report_keys("Config", settings, {common_keys, gateway_keys}, out);
    report_sidecar_fields(service.proxy(), out);
    report_gateway_upstream(config.gateway_upstreams().defaults(), out);
    for (const auto& each : config.gateway_upstreams().overrides())
      report_gateway_upstream(each, out);
  }
  if (const auto& mode = service.proxy().mutual_tls_mode();
      !mode.empty() && mode != "strict" && mode != "permissive")
    out.warn("MutualTLSMode is ignored: it must be strict or permissive");
  report_mesh_tls(config, out);
  if (const auto& json = settings.text("envoy_listener_tracing_json"); !json.empty()) {
    http_manager::Tracing tracing;
    if (const auto parsed = parse_envoy_json(json, tracing); !parsed)
      out.warn("envoy_listener_tracing_json is ignored: " + parsed.error().detail);
  }
  if (const auto& logs = service.proxy().access_logs(); logs.enabled()) {
    if (const auto log = make_access_log(logs); !log)
      out.warn("AccessLogs is ignored: " + log.error().detail);
    else if (const auto why = m::config_entries::access_log_defect(logs); !why.empty())
      out.warn("an operator is logged as plain text: " + why);
  }
}

void report_upstream(const m::ProxyUpstream& upstream, resource_set& out) {
  const auto owner = about(upstream);
  const opaque_config config(upstream.definition().config());
  report_keys(owner + "Config", config, {upstream_keys}, out);
  if (const auto limits = config.object("limits"))
    report_keys(owner + "limits", *limits, {limit_keys}, out);
  if (const auto check = config.object("passive_health_check"))
    report_keys(owner + "passive_health_check", *check, {outlier_keys}, out);
  if (config.find("mesh_gateway") != nullptr && upstream.definition().mesh_gateway().mode().empty())
    out.warn(owner + "Config key \"mesh_gateway\" has no effect; set MeshGateway");
  if (!upstream.problem().empty())
    out.warn(owner + upstream.problem());
  for (const auto& [id, target] : upstream.targets()) {
    if (!target.problem().empty())
      out.warn(fmt::format("{}target {}: {}", owner, m::go_quote(id), target.problem()));
  }
  for (const auto& [name, node] : upstream.chain().nodes()) {
    report_load_balancer(owner, node.load_balancer(), out);
    const auto& policy = node.resolver().failover().policy();
    if (policy.mode() == "order-by-locality" || !policy.regions().empty())
      out.warn(owner + "the failover Policy has no effect: targets are tried in the given order");
  }
}

std::string about(const m::ProxyUpstream& upstream) {
  return "upstream " + m::go_quote(upstream.name()) + ": ";
}

}  // namespace troupe::gateway::xds
