// An ingress gateway: the listeners of its config entry on each of its bind addresses.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/dead_instances.hpp"
#include "gateway/xds/resources/edge_listeners.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/gateway_addresses.hpp"
#include "gateway/xds/resources/listeners.hpp"
#include "gateway/xds/resources/routes.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "gateway/xds/resources/tls_report.hpp"
#include "messages/ca/ingress_names.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

using upstreams_by_service = std::map<std::string, const m::ProxyUpstream*>;

// The listener's settings over the gateway's.
m::GatewayTls effective_tls(m::GatewayTls settings, const m::IngressListener& listener) {
  if (!listener.tls().cipher_suites().empty())
    settings.clear_cipher_suites();
  settings.MergeFrom(listener.tls());
  return settings;
}

// The cluster is in the user's bootstrap.
void refer_to_own_sds(const m::GatewaySds& sds, tls_v3::SdsSecretConfig& into) {
  namespace core_v3 = envoy::config::core::v3;
  into.set_name(sds.cert_resource());
  into.mutable_sds_config()->set_resource_api_version(core_v3::V3);
  auto& source = *into.mutable_sds_config()->mutable_api_config_source();
  source.set_api_type(core_v3::ApiConfigSource::GRPC);
  source.set_transport_api_version(core_v3::V3);
  auto& service = *source.add_grpc_services();
  service.mutable_envoy_grpc()->set_cluster_name(sds.cluster_name());
  service.mutable_timeout()->set_seconds(5);
}

bool has_own_certificate(const m::IngressService& service) {
  return !service.tls().sds().cert_resource().empty();
}

// The filter chains and routes of one listener of the entry.
class ingress_chains {
 public:
  ingress_chains(const m::ProxyConfig& config, const upstreams_by_service& upstreams,
                 const m::IngressListener& wanted, resource_set& out)
      : config_(config),
        upstreams_(upstreams),
        wanted_(wanted),
        tls_(effective_tls(config.ingress().tls(), wanted)),
        out_(out) {}

  m::result<std::vector<listener_v3::FilterChain>> build() {
    if (auto added = wanted_.protocol() == "tcp" ? add_tcp_chain() : add_http_chains(); !added)
      return added.error();
    return std::move(chains_);
  }

 private:
  m::result<void> add_tcp_chain() {
    const auto& upstream = *upstreams_.at(wanted_.services(0).name());
    auto& chain = chains_.emplace_back();
    if (auto set = set_tls(tls_.sds(), chain); !set)
      return set;
    return add_upstream_filter(config_, upstream, chain, out_);
  }

  m::result<void> add_http_chains() {
    route_v3::RouteConfiguration shared;
    shared.set_name(std::to_string(wanted_.port()));
    for (const auto& service : wanted_.services()) {
      if (!has_own_certificate(service))
        add_virtual_host(service, shared);
      else if (auto added = add_chain_by_sni(service); !added)
        return added;
    }
    // A wildcard without services keeps its port open.
    if (shared.virtual_hosts().empty() && !chains_.empty())
      return {};
    return add_http_chain(shared, tls_.sds());
  }

  m::result<void> add_chain_by_sni(const m::IngressService& service) {
    listener_v3::FilterChainMatch match;
    for (const auto& host : service.hosts()) {
      const auto name = m::certificates::tls_name_of(host);
      if (!name.empty() && server_names_.insert(name).second)
        match.add_server_names(name);
    }
    if (match.server_names().empty()) {
      warn(service, "it is left out: its TLS.SDS needs a host that is a DNS name of its own");
      return {};
    }
    route_v3::RouteConfiguration routes;
    routes.set_name(fmt::format("{}_{}", wanted_.port(), service.name()));
    add_virtual_host(service, routes);
    auto sds = tls_.sds();
    sds.MergeFrom(service.tls().sds());
    auto added = add_http_chain(routes, sds);
    if (added)
      *chains_.back().mutable_filter_chain_match() = std::move(match);
    return added;
  }

  m::result<void> add_http_chain(route_v3::RouteConfiguration& routes, const m::GatewaySds& sds) {
    auto manager = make_http_manager(config_, "ingress_upstream_" + routes.name(),
                                     wanted_.protocol(), routes.name());
    if (!manager)
      return manager.error();
    // Routes match the path that the service's intentions will see.
    set_request_normalization(config_, *manager);
    set_forwarded_headers(config_, *manager);
    auto& chain = chains_.emplace_back();
    if (auto set = set_tls(sds, chain); !set)
      return set;
    add_http_manager(*std::move(manager), chain);
    if (config_.mesh().validate_clusters())
      routes.mutable_validate_clusters()->set_value(true);
    add_retrying_routes(config_, routes, out_);
    return {};
  }

  // Envoy rejects a route configuration with a domain twice. A host that is written with the port
  // outranks the same one that only implies it.
  std::vector<std::string> domains_of(const m::IngressService& service) {
    std::vector<std::string> wanted(service.hosts().begin(), service.hosts().end());
    if (wanted.empty())
      wanted.push_back(service.name() + ".ingress.*");
    for (const auto& host : service.hosts()) {
      auto with_port = fmt::format("{}:{}", host, wanted_.port());
      if (host.find(':') == std::string::npos && host != "*" && !is_listed(with_port))
        wanted.push_back(std::move(with_port));
    }
    std::erase_if(wanted, [&](const std::string& domain) {
      if (values::is_single_line(domain) && domains_.insert(m::folded(domain)).second)
        return false;
      warn(service, "the host " + m::go_quote(domain) + " is invalid or already in use");
      return true;
    });
    return wanted;
  }

  bool is_listed(const std::string& host) const {
    return std::ranges::any_of(wanted_.services(), [&](const m::IngressService& each) {
      return std::ranges::find(each.hosts(), host) != each.hosts().end();
    });
  }

  void add_virtual_host(const m::IngressService& service, route_v3::RouteConfiguration& routes) {
    const auto domains = domains_of(service);
    if (domains.empty())
      return;
    auto& host = *routes.add_virtual_hosts();
    host.set_name(service.name());
    host.mutable_domains()->Assign(domains.begin(), domains.end());
    for (const auto* headers : {&service.request_headers(), &service.response_headers()})
      report_header_changes("service " + m::go_quote(service.name()) + ": ", *headers, out_,
                            m::format_use::gateway_header);
    change_headers(service.request_headers(), service.response_headers(), host,
                   m::format_use::gateway_header);
    add_chain_routes(*upstreams_.at(service.name()), host);
    if (!host.routes().empty())
      return;
    auto& unavailable = *host.add_routes();
    unavailable.mutable_match()->set_prefix("/");
    unavailable.mutable_direct_response()->set_status(503);
  }

  m::result<void> set_tls(const m::GatewaySds& sds, listener_v3::FilterChain& chain) {
    m::MeshDirectionalTls parameters;
    parameters.set_tls_min_version(tls_.tls_min_version());
    parameters.set_tls_max_version(tls_.tls_max_version());
    *parameters.mutable_cipher_suites() = tls_.cipher_suites();
    if (!tls_.enabled() && sds.cert_resource().empty()) {
      if (parameters.ByteSizeLong() > 0)
        out_.warn(fmt::format(
            "port {} is plaintext: TLS versions and cipher suites need TLS.Enabled or TLS.SDS",
            wanted_.port()));
      return {};
    }
    tls_v3::DownstreamTlsContext context;
    auto& common = *context.mutable_common_tls_context();
    if (auto set = set_tls_parameters(parameters, *common.mutable_tls_params()); !set)
      return set;
    auto& certificate = *common.add_tls_certificate_sds_secret_configs();
    if (sds.cert_resource().empty()) {
      refer_to_secret(add_ingress_secret(), certificate);
      report_listener_tls(fmt::format("port {}", wanted_.port()), parameters, config_.leaf(), out_);
    } else {
      refer_to_own_sds(sds, certificate);
    }
    if (values::is_http2(wanted_.protocol()))
      common.add_alpn_protocols("h2");
    if (wanted_.protocol() != "tcp")
      common.add_alpn_protocols("http/1.1");
    set_tls_socket(context, *chain.mutable_transport_socket());
    return {};
  }

  // Until the certificate with the DNS names is there, the port is TLS all the same.
  std::string add_ingress_secret() {
    const auto& leaf = config_.has_ingress_leaf() ? config_.ingress_leaf() : config_.leaf();
    tls_v3::Secret secret;
    secret.set_name("ingress-leaf:" + config_.service().service());
    auto& pair = *secret.mutable_tls_certificate();
    pair.mutable_certificate_chain()->set_inline_string(leaf.cert_pem());
    pair.mutable_private_key()->set_inline_string(leaf.private_key_pem());
    out_.add(resource_type::secret, secret.name(), secret);
    return secret.name();
  }

  void warn(const m::IngressService& service, const std::string& text) {
    out_.warn(
        fmt::format("port {}, service {}: {}", wanted_.port(), m::go_quote(service.name()), text));
  }

  const m::ProxyConfig& config_;
  const upstreams_by_service& upstreams_;
  const m::IngressListener& wanted_;
  m::GatewayTls tls_;
  resource_set& out_;
  std::vector<listener_v3::FilterChain> chains_;
  std::set<std::string> domains_;
  std::set<std::string> server_names_;
};

m::result<void> check_ingress_listener(const m::IngressListener& wanted,
                                       const upstreams_by_service& upstreams) {
  if (!values::is_port(wanted.port()))
    return m::failure{m::errc::failed, "it needs a Port"};
  if (wanted.protocol() == "tcp" &&
      (wanted.services_size() != 1 || has_own_certificate(wanted.services(0))))
    return m::failure{m::errc::failed, "a tcp listener takes one service, without TLS.SDS"};
  for (const auto& service : wanted.services()) {
    if (!upstreams.contains(service.name()))
      return m::failure{m::errc::failed, "service " + m::go_quote(service.name()) + " is unknown"};
  }
  return {};
}

m::result<void> add_ingress_listeners(const m::ProxyConfig& config,
                                      const upstreams_by_service& upstreams,
                                      const m::IngressListener& wanted, resource_set& out) {
  if (auto valid = check_ingress_listener(wanted, upstreams); !valid)
    return valid;
  const auto chains = ingress_chains(config, upstreams, wanted, out).build();
  if (!chains)
    return chains.error();
  const auto& name = wanted.protocol() == "tcp" ? wanted.services(0).name() : wanted.protocol();
  for (const auto& address : bind_hosts_of(config, out)) {
    auto listener = make_edge_listener(config, name, address, static_cast<int>(wanted.port()), out);
    listener.mutable_filter_chains()->Assign(chains->begin(), chains->end());
    if (std::ranges::any_of(*chains, &listener_v3::FilterChain::has_filter_chain_match))
      add_listener_filter("envoy.filters.listener.tls_inspector",
                          "envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector",
                          listener);
    add_listener(listener, out);
  }
  return {};
}

}  // namespace

m::result<void> add_ingress_gateway(const m::ProxyConfig& config, resource_set& out) {
  for (const auto& warning : config.warnings())
    out.warn(warning);
  upstreams_by_service upstreams;
  for (const auto& upstream : config.upstreams()) {
    upstreams.emplace(upstream.definition().destination_name(), &upstream);
    if (auto added = add_upstream_clusters(config, upstream, out); !added)
      return added;
  }
  for (const auto& wanted : config.ingress().listeners()) {
    if (const auto added = add_ingress_listeners(config, upstreams, wanted, out); !added)
      out.warn(fmt::format("no listener on port {}: {}", wanted.port(), added.error().detail));
  }
  return {};
}

}  // namespace troupe::gateway::xds
