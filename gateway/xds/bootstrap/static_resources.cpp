#include "gateway/xds/bootstrap/static_resources.hpp"

#include <algorithm>
#include <utility>

#include "messages/network/ip_address.hpp"

namespace troupe::gateway::xds {

namespace {

using boost::json::array;
using boost::json::object;

constexpr const char* admin_cluster_name = "self_admin";

object typed_json(const std::string& type, const object& fields) {
  auto typed = member_json("@type", boost::json::string("type.googleapis.com/envoy." + type));
  typed.insert(fields.begin(), fields.end());
  return typed;
}

object text_json(const char* name, const std::string& text) {
  return member_json(name, boost::json::string(text));
}

object static_cluster(const char* name, const bootstrap_address& address, const char* timeout) {
  auto endpoint = member_json("endpoint", member_json("address", address_json(address)));
  auto endpoints = element_json(member_json("lb_endpoints", element_json(std::move(endpoint))));
  return {{"name", name},
          {"type", "STATIC"},
          {"connect_timeout", timeout},
          {"load_assignment", object{{"cluster_name", name}, {"endpoints", std::move(endpoints)}}}};
}

object certificate_files(const std::string& cert_file, const std::string& key_file) {
  return {{"certificate_chain", text_json("filename", cert_file)},
          {"private_key", text_json("filename", key_file)}};
}

object agent_transport(const bootstrap_agent_tls& tls) {
  auto validation = member_json("trusted_ca", text_json("inline_string", tls.ca_pem));
  object context;
  array names;
  for (const auto& name : tls.names) {
    const bool is_ip = messages::is_ip(name);
    names.push_back(
        object{{"san_type", is_ip ? "IP_ADDRESS" : "DNS"}, {"matcher", text_json("exact", name)}});
    if (!is_ip)
      context.emplace("sni", name);
  }
  if (!names.empty())
    validation["match_typed_subject_alt_names"] = std::move(names);
  // As a client Envoy stops at TLS 1.2 by default, which an agent may refuse.
  object common{{"tls_params", text_json("tls_maximum_protocol_version", "TLSv1_3")},
                {"alpn_protocols", element_json("h2")},
                {"validation_context", std::move(validation)}};
  if (!tls.cert_file.empty())
    common["tls_certificates"] = element_json(certificate_files(tls.cert_file, tls.key_file));
  context["common_tls_context"] = std::move(common);
  return extension_json("tls", "extensions.transport_sockets.tls.v3.UpstreamTlsContext", context);
}

// The one path of the admin API that a listener makes public.
struct admin_route {
  std::string name;
  const char* match = "path";
  std::string path;
  const char* rewrite = "";
  const char* cluster = admin_cluster_name;
};

object admin_filter(const admin_route& route) {
  array routes;
  routes.push_back(
      object{{"match", text_json(route.match, route.path)},
             {"route", object{{"cluster", route.cluster}, {"prefix_rewrite", route.rewrite}}}});
  routes.push_back(
      object{{"match", text_json("prefix", "/")}, {"direct_response", member_json("status", 404)}});
  object host{
      {"name", "self_admin"}, {"domains", element_json("*")}, {"routes", std::move(routes)}};
  const auto router =
      extension_json("envoy.filters.http.router", "extensions.filters.http.router.v3.Router", {});
  return extension_json(
      "envoy.filters.network.http_connection_manager",
      "extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
      {{"stat_prefix", route.name},
       {"codec_type", "HTTP1"},
       {"normalize_path", true},
       {"route_config",
        object{{"name", "self_admin_route"}, {"virtual_hosts", element_json(std::move(host))}}},
       {"http_filters", element_json(router)}});
}

object metrics_transport() {
  const object common{
      {"tls_certificate_sds_secret_configs", element_json(text_json("name", "prometheus_cert"))},
      {"validation_context_sds_secret_config", text_json("name", "prometheus_validation_context")}};
  return extension_json("tls", "extensions.transport_sockets.tls.v3.DownstreamTlsContext",
                        {{"common_tls_context", common}, {"require_client_certificate", false}});
}

array metrics_secrets(const bootstrap_prometheus& tls) {
  array secrets;
  secrets.push_back(object{{"name", "prometheus_cert"},
                           {"tls_certificate", certificate_files(tls.cert_file, tls.key_file)}});
  auto authorities = tls.ca_file.empty() ? text_json("inline_string", tls.ca_pem)
                                         : text_json("filename", tls.ca_file);
  secrets.push_back(
      object{{"name", "prometheus_validation_context"},
             {"validation_context", member_json("trusted_ca", std::move(authorities))}});
  return secrets;
}

void add_cluster_once(array& clusters, const char* name, const bootstrap_address& address) {
  const auto has_name = [name](const boost::json::value& cluster) {
    const auto* found = cluster.as_object().if_contains("name");
    return found != nullptr && *found == name;
  };
  if (std::ranges::none_of(clusters, has_name))
    clusters.push_back(static_cluster(name, address, "5s"));
}

}  // namespace

object member_json(const char* name, boost::json::value value) {
  object made;
  made.emplace(name, std::move(value));
  return made;
}

array element_json(boost::json::value value) {
  array made;
  made.push_back(std::move(value));
  return made;
}

object address_json(const bootstrap_address& address) {
  if (!address.socket_path.empty())
    return member_json("pipe", text_json("path", address.socket_path));
  return member_json("socket_address",
                     object{{"address", address.ip}, {"port_value", address.port}});
}

object extension_json(const std::string& name, const std::string& type, const object& fields) {
  return {{"name", name}, {"typed_config", typed_json(type, fields)}};
}

object agent_cluster(const bootstrap_input& input) {
  auto cluster = static_cluster(agent_cluster_name, input.agent, "1s");
  // Otherwise Envoy would wait forever on a dead connection, and hear of no deny.
  const auto pings =
      member_json("connection_keepalive", object{{"interval", "5s"}, {"timeout", "8s"}});
  cluster["typed_extension_protocol_options"] = member_json(
      "envoy.extensions.upstreams.http.v3.HttpProtocolOptions",
      typed_json(
          "extensions.upstreams.http.v3.HttpProtocolOptions",
          member_json("explicit_http_config", member_json("http2_protocol_options", pings))));
  if (input.agent_tls)
    cluster["transport_socket"] = agent_transport(*input.agent_tls);
  return cluster;
}

static_resources make_static_resources(const bootstrap_input& input,
                                       const bootstrap_config& config) {
  static_resources made;
  made.clusters = config.clusters;
  made.listeners = config.listeners;
  const auto& prometheus = input.prometheus;
  const auto listen = [&](const bootstrap_address& address, const admin_route& route,
                          const bootstrap_address& backend, bool is_metrics) {
    add_cluster_once(made.clusters, route.cluster, backend);
    auto chain = member_json("filters", element_json(admin_filter(route)));
    if (is_metrics && !prometheus.cert_file.empty()) {
      chain["transport_socket"] = metrics_transport();
      made.secrets = metrics_secrets(prometheus);
    }
    made.listeners.push_back(object{{"name", route.name + "_listener"},
                                    {"address", address_json(address)},
                                    {"filter_chains", element_json(std::move(chain))}});
  };
  if (config.prometheus_bind) {
    admin_route route{"envoy_prometheus_metrics", "path", prometheus.scrape_path,
                      "/stats/prometheus"};
    auto backend = input.admin;
    if (prometheus.backend_port != 0) {
      route.cluster = "prometheus_backend";
      backend.port = prometheus.backend_port;
    }
    listen(*config.prometheus_bind, route, backend, true);
  }
  if (config.stats_bind)
    listen(*config.stats_bind, {"envoy_metrics", "prefix", "/stats", "/stats"}, input.admin, true);
  if (config.ready_bind)
    listen(*config.ready_bind, {"envoy_ready", "path", "/ready", "/ready"}, input.admin, false);
  return made;
}

}  // namespace troupe::gateway::xds
