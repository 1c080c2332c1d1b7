#include "actors/mesh/mesh_proxy/settings_core.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "actors/mesh/mesh_proxy/config_reader.hpp"
#include "actors/mesh/mesh_proxy/gateway_binds_core.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/own_port.hpp"
#include "messages/network/host_port.hpp"
#include "messages/text/nearest_word.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

using google::protobuf::Struct;
using messages::go_quote;

std::string joined_causes(const std::vector<std::string>& causes) {
  return fmt::format("{}", fmt::join(causes, "; "));
}

bool is_known_key(const std::string& key, const std::vector<std::string_view>& known) {
  return std::ranges::find(known, folded_key(key), folded_key) != known.end();
}

// Config is opaque, since other proxies have other keys. So only a near miss is reported.
void warn_of_misspelled_keys(const Struct& config, const std::string& prefix,
                             std::vector<std::string>& warnings) {
  static const std::vector<std::string_view> known = {"audit_connections",
                                                      "balance_inbound_connections",
                                                      "balance_outbound_connections",
                                                      "bind_address",
                                                      "bind_port",
                                                      "connect_timeout_ms",
                                                      "disable_traffic_reports",
                                                      "handshake_timeout_ms",
                                                      "idle_timeout_ms",
                                                      "limits",
                                                      "local_connect_timeout_ms",
                                                      "local_idle_timeout_ms",
                                                      "local_request_timeout_ms",
                                                      "max_inbound_connections",
                                                      "passive_health_check",
                                                      "unacknowledged_timeout_ms"};
  for (const auto& [key, value] : config.fields()) {
    const auto meant = messages::nearest_word(key, known);
    if (!meant.empty() && !is_known_key(key, known))
      warnings.push_back(fmt::format("{}Config key {} is ignored; did you mean {}?", prefix,
                                     go_quote(key), go_quote(meant)));
  }
}

std::string problem_of(const messages::ProxyTarget& target) {
  return target.external() ? "its service-defaults set ExternalSNI, which needs Envoy"
                           : target.problem();
}

std::string problem_of(const messages::ProxyUpstream& upstream) {
  for (const auto& split : upstream.splits()) {
    for (const auto& id : split.targets()) {
      const auto target = upstream.targets().find(id);
      if (target != upstream.targets().end() && !problem_of(target->second).empty())
        return fmt::format("no healthy instance; target {}: {}", go_quote(id),
                           problem_of(target->second));
    }
  }
  return upstream.problem();
}

void warn_of_envoy_keys(const Struct& config, const std::string& prefix,
                        std::vector<std::string>& warnings) {
  for (const auto& [key, value] : config.fields()) {
    if (key.starts_with("envoy_") && key != "envoy_prometheus_bind_addr" &&
        key != "envoy_public_listener_json" && !is_gateway_bind_key(key))
      warnings.push_back(fmt::format("{}Config key {} needs Envoy", prefix, go_quote(key)));
  }
}

socket_address local_service_of(const messages::ServiceProxy& proxy, bool is_hosted,
                                std::vector<std::string>& refusals) {
  if (!proxy.local_service_socket_path().empty()) {
    if (is_hosted)
      refusals.emplace_back("a hosted sidecar does not connect to Unix sockets");
    return {.path = proxy.local_service_socket_path()};
  }
  // A service that only calls others has none. Its sidecar listens all the same, for its check.
  if (proxy.local_service_port() < 0 || proxy.local_service_port() > port_max)
    refusals.emplace_back("Proxy.LocalServicePort must be a port from 1 to 65535");
  const auto& host = proxy.local_service_address();
  return {.host = host.empty() ? "127.0.0.1" : host,
          .port = static_cast<std::uint16_t>(proxy.local_service_port())};
}

std::vector<socket_address> public_binds(const messages::NodeService& service,
                                         std::vector<std::string>& refusals,
                                         std::vector<std::string>& warnings) {
  config_reader strict(service.proxy().config(), "Config.", refusals);
  const auto host = strict.text("bind_address");
  auto port = strict.number("bind_port", port_max).value_or(0);
  if (port == 0)
    port = service.port();
  if (port < 0 || port > port_max)
    refusals.emplace_back("Port must be from 1 to 65535");
  if (port != 0)
    return {socket_address{.host = host.empty() ? service.address() : host,
                           .port = static_cast<std::uint16_t>(port)}};
  if (!service.socket_path().empty())
    warnings.emplace_back("the public listener needs a port; SocketPath is not supported");
  return {};
}

inbound_settings read_inbound(const messages::NodeService& service, bool is_hosted,
                              std::vector<std::string>& warnings) {
  const auto& proxy = service.proxy();
  auto refusals = extension_refusals(service, messages::extensions::side::inbound);
  config_reader lenient(proxy.config(), "Config.", warnings);
  config_reader strict(proxy.config(), "Config.", refusals);
  inbound_settings made;
  lenient.timeout("handshake_timeout_ms", made.handshake_timeout);
  lenient.timeout("idle_timeout_ms", made.idle_timeout);
  made.connections_max = strict.number("max_inbound_connections").value_or(0);
  if (service.kind() == "mesh-gateway") {
    lenient.timeout("connect_timeout_ms", made.connect_timeout);
    made.binds = gateway_binds(service, refusals);
  } else {
    lenient.timeout("local_connect_timeout_ms", made.connect_timeout);
    made.binds = public_binds(service, refusals, warnings);
    made.local_service = local_service_of(proxy, is_hosted, refusals);
  }

  messages::extensions::warn_of_skipped(service, warnings);
  if (!strict.text("envoy_public_listener_json").empty())
    refusals.emplace_back("Config.envoy_public_listener_json can deny requests and needs Envoy");
  made.refusal = joined_causes(refusals);
  return made;
}

socket_address upstream_bind(const messages::Upstream& definition, bool is_hosted,
                             std::vector<std::string>& refusals) {
  if (definition.local_bind_socket_path().empty()) {
    if (definition.local_bind_port() <= 0 || definition.local_bind_port() > port_max)
      refusals.emplace_back("LocalBindPort must be a port from 1 to 65535");
    const auto& host = definition.local_bind_address();
    return {.host = host.empty() ? "127.0.0.1" : host,
            .port = static_cast<std::uint16_t>(definition.local_bind_port())};
  }
  if (is_hosted)
    refusals.emplace_back("a hosted sidecar does not listen on Unix sockets");
  socket_address bind{.path = definition.local_bind_socket_path()};
  if (const auto& mode = definition.local_bind_socket_mode(); !mode.empty()) {
    if (const auto bits = parse_whole(mode, 0777, 8))
      bind.mode = static_cast<unsigned>(*bits);
    else
      refusals.emplace_back("LocalBindSocketMode must be an octal mode such as 0600");
  }
  return bind;
}

// Its interval has no effect, since each ejection ends at its own time.
ejection_policy read_ejection(const Struct& given, const std::string& name,
                              std::vector<std::string>& warnings) {
  static const std::vector<std::string_view> known = {"base_ejection_time",
                                                      "enforcing_consecutive_5xx", "interval",
                                                      "max_ejection_percent", "max_failures"};
  for (const auto& [key, value] : given.fields()) {
    if (!is_known_key(key, known))
      warnings.push_back(fmt::format("{} key {} is ignored; the keys are {}", name, go_quote(key),
                                     fmt::join(known, ", ")));
  }
  config_reader check(given, name + ".", warnings);
  ejection_policy made;
  made.failures = std::max(made.failures, check.number("max_failures", UINT32_MAX).value_or(0));
  check.duration("base_ejection_time", made.base_time);
  made.ejected_percent = check.number("max_ejection_percent", 100).value_or(100);
  made.enforced_percent = check.number("enforcing_consecutive_5xx", 100).value_or(100);
  return made;
}

void warn_of_upstream(const messages::ProxyUpstream& upstream, const std::string& prefix,
                      std::vector<std::string>& warnings) {
  warn_of_envoy_keys(upstream.definition().config(), prefix, warnings);
  warn_of_misspelled_keys(upstream.definition().config(), prefix, warnings);
  if (upstream.has_routes())
    warnings.push_back(prefix + "L7 routes need Envoy; all connections take the default route");
  if (!upstream.problem().empty())
    warnings.push_back(prefix + upstream.problem());
  for (const auto& [id, target] : upstream.targets()) {
    if (const auto problem = problem_of(target); !problem.empty())
      warnings.push_back(fmt::format("{}target {}: {}", prefix, go_quote(id), problem));
  }
}

void add_upstream(const messages::ProxyConfig& config, int index, bool is_hosted,
                  bool is_transparent, proxy_settings& into) {
  const auto& definition = config.upstreams(index).definition();
  if (definition.local_bind_port() == 0 && definition.local_bind_socket_path().empty()) {
    std::string why;
    if (is_transparent)
      why = read_upstream(config, index, into, into.warnings).refusal;
    else if (!definition.centrally_configured())
      why = "no LocalBindPort or LocalBindSocketPath, so no listener";
    if (!why.empty())
      into.warnings.push_back(
          fmt::format("upstream {}: {}", go_quote(config.upstreams(index).name()), why));
    return;
  }
  auto made = read_upstream(config, index, into, into.warnings);
  std::vector<std::string> refusals;
  if (!made.refusal.empty())
    refusals.push_back(made.refusal);
  made.bind = upstream_bind(definition, is_hosted, refusals);
  if (auto why = messages::own_port_refusal(config.service(), definition);
      !why.empty() && !into.inbound.binds.empty())
    refusals.push_back(std::move(why));
  made.refusal = joined_causes(refusals);
  into.upstreams.push_back(std::move(made));
}

outbound_settings read_outbound(const messages::NodeService& service) {
  auto refusals = extension_refusals(service, messages::extensions::side::outbound);
  if (service.kind() != "connect-proxy" || service.proxy().mode() != "transparent")
    refusals.emplace_back("-transparent needs a sidecar whose Mode is transparent");
  outbound_settings made;
  const auto port = service.proxy().transparent_proxy().outbound_listener_port();
  if (port < 0 || port > port_max)
    refusals.emplace_back("OutboundListenerPort must be from 1 to 65535");
  else if (port != 0)
    made.bind.port = static_cast<std::uint16_t>(port);
  made.refusal = joined_causes(refusals);
  return made;
}

void read_access_log(const messages::AccessLogs& logs, bool is_hosted, proxy_settings& into) {
  if (!logs.enabled())
    return;
  into.logs_failed_handshakes = !logs.disable_listener_logs();
  into.access_log = logs.type() == "stderr" ? "stderr" : "stdout";
  if (logs.type() == "file" && is_hosted)
    into.warnings.emplace_back("a hosted sidecar writes its access log to the agent's log");
  else if (logs.type() == "file" && !logs.path().empty())
    into.access_log = logs.path().starts_with('/') ? logs.path() : "./" + logs.path();
  if (!logs.json_format().empty() || !logs.text_format().empty())
    into.warnings.emplace_back("custom access log formats need Envoy; the default format is used");
}

void warn_of_gateway(const messages::ProxyConfig& config, std::vector<std::string>& warnings) {
  warnings.insert(warnings.end(), config.warnings().begin(), config.warnings().end());
  for (const auto& [id, target] : config.mesh_gateway().targets()) {
    if (const auto problem = problem_of(target); !problem.empty())
      warnings.push_back(fmt::format("target {}: {}", go_quote(id), problem));
  }
}

void warn_of_proxy(const messages::ServiceProxy& proxy, bool is_transparent,
                   std::vector<std::string>& warnings) {
  warn_of_envoy_keys(proxy.config(), "", warnings);
  warn_of_misspelled_keys(proxy.config(), "", warnings);
  if (!is_transparent && proxy.mode() == "transparent")
    warnings.emplace_back(
        "only explicit upstreams are served: transparent mode needs `connect proxy -transparent` "
        "in the application's own network namespace");
  if (!is_transparent && (proxy.expose().checks() || !proxy.expose().paths().empty()))
    warnings.emplace_back(
        "Expose paths need Envoy or `connect proxy -transparent`; none is exposed");
  if (proxy.mutual_tls_mode() == "permissive")
    warnings.emplace_back("permissive mTLS needs Envoy; the public listener stays strict");
}

}  // namespace

upstream_settings read_upstream(const messages::ProxyConfig& config, int index,
                                const proxy_settings& proxy, std::vector<std::string>& warnings) {
  const auto& upstream = config.upstreams(index);
  const auto& definition = upstream.definition();
  const auto prefix = fmt::format("upstream {}: ", go_quote(upstream.name()));
  auto refusals = extension_refusals(config.service(), messages::extensions::side::outbound);
  upstream_settings made;
  made.index = index;
  made.name = upstream.name();
  made.problem = problem_of(upstream);
  made.idle_timeout = proxy.inbound.idle_timeout;
  config_reader lenient(definition.config(), prefix + "Config.", warnings);
  lenient.timeout("connect_timeout_ms", made.connect_timeout);
  made.ejection = read_ejection(lenient.object("passive_health_check"),
                                prefix + "Config.passive_health_check", warnings);
  if (const auto idle = lenient.number("idle_timeout_ms"))
    made.idle_timeout = std::chrono::milliseconds(*idle);

  const auto& limits = config_reader(definition.config(), "Config.", refusals).object("limits");
  config_reader strict(limits, "Config.limits.", refusals);
  made.connections_max = strict.number("max_connections").value_or(0);
  for (const auto& [key, value] : limits.fields()) {
    const auto folded = folded_key(key);
    if (folded == "maxpendingrequests" || folded == "maxconcurrentrequests") {
      if (strict.number(key).value_or(0) > 0)
        warnings.push_back(fmt::format("{}Config.limits.{} needs Envoy", prefix, key));
    } else if (folded != "maxconnections") {
      refusals.push_back(fmt::format("Config.limits has the unknown key {}", go_quote(key)));
    }
  }
  warn_of_upstream(upstream, prefix, warnings);
  made.refusal = joined_causes(refusals);
  return made;
}

proxy_settings read_settings(const messages::ProxyConfig& config, bool is_hosted,
                             bool is_transparent) {
  const auto& proxy = config.service().proxy();
  proxy_settings made;
  made.inbound = read_inbound(config.service(), is_hosted, made.warnings);
  made.is_gateway = config.service().kind() == "mesh-gateway";
  for (int index = 0; !made.is_gateway && index < config.upstreams_size(); ++index)
    add_upstream(config, index, is_hosted, is_transparent, made);
  if (is_transparent)
    made.outbound = read_outbound(config.service());
  if (made.is_gateway)
    warn_of_gateway(config, made.warnings);
  config_reader lenient(proxy.config(), "Config.", made.warnings);
  if (!is_hosted && lenient.flag("hosted"))
    made.warnings.emplace_back("the agent already hosts this sidecar, so its ports are taken");
  if (const auto given = lenient.number("unacknowledged_timeout_ms"))
    made.unacknowledged_timeout = std::chrono::milliseconds(*given);
  made.audits = lenient.flag("audit_connections") && !made.is_gateway;
  made.reports_traffic = !lenient.flag("disable_traffic_reports") && !made.is_gateway;
  if (const auto address = lenient.text("envoy_prometheus_bind_addr"); !address.empty()) {
    made.metrics_bind = parse_socket_address(address);
    if (!made.metrics_bind)
      lenient.reject("envoy_prometheus_bind_addr", "host:port");
    else if (is_hosted)
      made.warnings.emplace_back("a hosted sidecar's metrics are at the agent's /v1/agent/metrics");
  }
  read_access_log(proxy.access_logs(), is_hosted, made);
  warn_of_proxy(proxy, is_transparent, made.warnings);
  return made;
}

std::optional<socket_address> parse_socket_address(std::string_view text) {
  const auto parts = messages::cut_port(text);
  const auto port = messages::parse_port(parts.port.value_or("")).value_or(0);
  if (port == 0 || parts.is_ambiguous)
    return std::nullopt;
  return socket_address{.host = std::string(parts.host), .port = port};
}

}  // namespace troupe::actors::mesh_proxy
