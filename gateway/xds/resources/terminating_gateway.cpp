// A terminating gateway: a filter chain and a cluster for each SNI that it stands for.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "gateway/xds/resources/authorization.hpp"
#include "gateway/xds/resources/dead_instances.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/gateway_addresses.hpp"
#include "gateway/xds/resources/listeners.hpp"
#include "gateway/xds/resources/routes.hpp"
#include "gateway/xds/resources/settings_report.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/central_config.hpp"
#include "messages/mesh/destination_names.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

using chains_by_sni = std::map<std::string, listener_v3::FilterChain>;

void originate_tls(const m::LinkedService& link, const std::string& protocol,
                   cluster_message& cluster) {
  tls_v3::UpstreamTlsContext context;
  auto& common = *context.mutable_common_tls_context();
  auto& validation = *common.mutable_validation_context();
  validation.mutable_trusted_ca()->set_filename(link.ca_file());
  if (!link.cert_file().empty()) {
    auto& own = *common.add_tls_certificates();
    own.mutable_certificate_chain()->set_filename(link.cert_file());
    own.mutable_private_key()->set_filename(link.key_file());
  }
  if (!link.sni().empty()) {
    using matcher = tls_v3::SubjectAltNameMatcher;
    context.set_sni(link.sni());
    auto& name = *validation.add_match_typed_subject_alt_names();
    name.set_san_type(values::is_ip_address(link.sni()) ? matcher::IP_ADDRESS : matcher::DNS);
    name.mutable_matcher()->set_exact(link.sni());
  }
  // As a client, Envoy stops at TLS 1.2 by default.
  common.mutable_tls_params()->set_tls_maximum_protocol_version(tls_v3::TlsParameters::TLSv1_3);
  if (values::is_http2(protocol))
    common.add_alpn_protocols("h2");
  set_tls_socket(context, *cluster.mutable_transport_socket());
}

class linked_service {
 public:
  linked_service(const m::ProxyConfig& config, const m::TerminatedService& service,
                 resource_set& out)
      : config_(config), service_(service), link_(service.link()), out_(out) {}

  m::result<void> add_to(chains_by_sni& chains) {
    if (auto valid = check(); !valid)
      return valid;
    for (const auto& [subset, target] : service_.subsets()) {
      if (!target.problem().empty())
        warn(target.problem());
      if (auto added = add_target(target, !link_.disable_auto_host_rewrite(), chains); !added)
        return added;
    }
    add_exported_names(chains);
    const auto& destination = service_.defaults().destination();
    for (const auto& address : destination.addresses()) {
      m::ProxyTarget target;
      target.set_sni(m::destination_sni(config_, link_.name(), address));
      auto& endpoint = *target.add_endpoints();
      endpoint.set_address(address);
      endpoint.set_port(static_cast<int>(destination.port()));
      endpoint.set_healthy(true);
      if (auto added = add_target(target, false, chains); !added)
        return added;
    }
    return {};
  }

  void warn(const std::string& text) {
    out_.warn(fmt::format("service {}: {}", m::go_quote(link_.name()), text));
  }

 private:
  // One value that Envoy rejects would block the updates of all services.
  m::result<void> check() {
    constexpr std::size_t longest_sni = 255;
    if (!service_.problem().empty())
      return m::failure{m::errc::failed, service_.problem()};
    if (link_.name().find('*') != std::string::npos || !values::is_single_line(link_.name()))
      return m::failure{m::errc::failed, "its name cannot be part of an SNI"};
    if (link_.sni().size() > longest_sni || !values::is_single_line(link_.sni()))
      return m::failure{m::errc::failed, "its SNI is no host name"};
    if (link_.ca_file().empty() && !link_.sni().empty())
      warn("SNI has no effect without CAFile: connections to it are plaintext");
    if (!link_.ca_file().empty() && link_.sni().empty())
      warn("without SNI, any certificate that CAFile has signed is accepted");
    // One service's code must not run in a gateway that holds the keys of others.
    for (const auto& extension : service_.defaults().envoy_extensions()) {
      const auto text =
          "the Envoy extension " + m::go_quote(extension.name()) + " is not supported here";
      if (m::extensions::read_extension(extension).is_guard)
        return m::failure{m::errc::failed, text};
      warn(text + " and has no effect");
    }
    return {};
  }

  // A mesh gateway passes on the SNI that the peer's proxy sent. Each has a chain of its own, so
  // that an export leaves the other connections open.
  void add_exported_names(chains_by_sni& chains) {
    for (const auto& [sni, subset] : service_.exported_snis()) {
      const auto target = service_.subsets().find(subset);
      const auto own = target == service_.subsets().end()
                           ? chains.end()
                           : chains.find(m::folded(target->second.sni()));
      if (own == chains.end() || sni.find('*') != std::string::npos)
        continue;
      auto chain = own->second;
      chain.mutable_filter_chain_match()->set_server_names(0, sni);
      if (!chains.emplace(sni, std::move(chain)).second)
        warn("the SNI " + m::go_quote(sni) + " is already in use");
    }
  }

  m::result<void> add_target(const m::ProxyTarget& target, bool rewrites_host,
                             chains_by_sni& chains) {
    const auto& name = target.sni();
    const auto server_name = m::folded(name);
    if (chains.contains(server_name)) {
      warn("the SNI " + m::go_quote(name) + " is already in use");
      return {};
    }
    listener_v3::FilterChain chain;
    chain.mutable_filter_chain_match()->add_server_names(server_name);
    const auto& protocol = service_.protocol();
    if (auto set =
            require_mtls(config_, {service_.leaf(), service_.peers()}, protocol, chain, out_);
        !set)
      return set;
    if (auto added = protocol == "http" || values::is_http2(protocol)
                         ? add_request_filters(name, rewrites_host, chain)
                         : add_connection_filters(name, chain);
        !added)
      return added;
    auto cluster = make_gateway_cluster(config_, name, target, protocol, out_);
    set_upstream_limits(m::gateway_upstream(config_.gateway_upstreams(), link_.name()), cluster);
    set_load_balancer(service_.resolver().load_balancer(), cluster);
    if (!link_.ca_file().empty())
      originate_tls(link_, protocol, cluster);
    add_cluster(cluster, out_);
    chains.emplace(server_name, std::move(chain));
    return {};
  }

  m::result<void> add_connection_filters(const std::string& cluster,
                                         listener_v3::FilterChain& chain) {
    add_tcp_proxy(config_, stat_prefix(), cluster, chain);
    return authorize_connections(config_, {link_.name(), service_.intentions(), service_.peers()},
                                 chain, out_);
  }

  m::result<void> add_request_filters(const std::string& cluster, bool rewrites_host,
                                      listener_v3::FilterChain& chain) {
    auto manager = make_http_manager(config_, stat_prefix(), service_.protocol(), cluster);
    if (!manager)
      return manager.error();
    set_inbound_http_rules(config_, *manager);
    if (const auto size = service_.defaults().max_request_headers_kb(); size > 0)
      manager->mutable_max_request_headers_kb()->set_value(std::min(size, largest_headers_kb));
    if (auto added = authorize_requests(
            config_, {link_.name(), service_.intentions(), service_.peers()}, *manager, out_);
        !added)
      return added;
    add_http_manager(*std::move(manager), chain);

    route_v3::RouteConfiguration routes;
    routes.set_name(cluster);
    auto& host = *routes.add_virtual_hosts();
    host.set_name(cluster);
    host.add_domains("*");
    auto& route = *host.add_routes();
    route.mutable_match()->set_prefix("/");
    auto& action = *route.mutable_route();
    action.set_cluster(cluster);
    if (rewrites_host)  // Envoy does it only for an instance with a host name
      action.mutable_auto_host_rewrite()->set_value(true);
    if (const auto timeout = service_.resolver().request_timeout(); timeout != 0)
      values::set_duration(timeout, *action.mutable_timeout());
    set_hash_policies(service_.resolver().load_balancer(), action);
    add_retrying_routes(config_, std::move(routes), out_);
    return {};
  }

  std::string stat_prefix() const {
    return fmt::format("upstream.{}.default.default.{}", link_.name(), config_.datacenter());
  }

  const m::ProxyConfig& config_;
  const m::TerminatedService& service_;
  const m::LinkedService& link_;
  resource_set& out_;
};

}  // namespace

m::result<void> add_terminating_gateway(const m::ProxyConfig& config, resource_set& out) {
  for (const auto& warning : config.warnings())
    out.warn(warning);
  chains_by_sni chains;
  for (const auto& service : config.terminated()) {
    linked_service linked(config, service, out);
    if (const auto added = linked.add_to(chains); !added)
      linked.warn("it is left out: " + added.error().detail);
  }
  const resource_set::placeholder_scope scope(out, config.partial());
  for (const auto& bind : bind_addresses_of(config, out)) {
    if (bind.port == 0) {
      out.warn("bind address " + m::go_quote(bind.name) + " has no port");
      continue;
    }
    auto listener = make_listener(config, bind.name, bind.address, bind.port, true);
    add_listener_filter("envoy.filters.listener.tls_inspector",
                        "envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector",
                        listener);
    for (const auto& [sni, chain] : chains)
      *listener.add_filter_chains() = chain;
    // Without filters it closes the connection. It keeps the port open for health checks.
    listener.mutable_default_filter_chain()->set_name("unknown-service");
    add_listener(listener, out);
  }
  return {};
}

}  // namespace troupe::gateway::xds
