// The listeners, certificates and clusters of an API gateway.
#include "messages/config_entry/kinds/api_gateway.hpp"

#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "gateway/xds/resources/api_gateway_routes.hpp"
#include "gateway/xds/resources/authorization.hpp"
#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/dead_instances.hpp"
#include "gateway/xds/resources/edge_listeners.hpp"
#include "gateway/xds/resources/gateway_addresses.hpp"
#include "gateway/xds/resources/listeners.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/config_entry/envoy_defects.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

using m::config_entries::bound_listener;

void set_certificate_source(const m::InlineCertificate& entry, tls_v3::TlsCertificate& into) {
  into.mutable_certificate_chain()->set_inline_string(entry.certificate());
  into.mutable_private_key()->set_inline_string(entry.private_key());
}

// Envoy reads them again when a file is moved into their directories.
void set_certificate_source(const m::FileSystemCertificate& entry, tls_v3::TlsCertificate& into) {
  into.mutable_certificate_chain()->set_filename(entry.certificate());
  into.mutable_private_key()->set_filename(entry.private_key());
}

std::string certificate_secret_name(const std::string& kind, const std::string& name) {
  return kind + "/" + m::folded(name);
}

// Adds the one of that name, if `entries` has it.
template <class Entries>
void add_certificate_secret(const Entries& entries, const std::string& name, resource_set& out) {
  for (const auto& entry : entries) {
    if (certificate_secret_name(entry.kind(), entry.name()) != name)
      continue;
    tls_v3::Secret secret;
    secret.set_name(name);
    set_certificate_source(entry, *secret.mutable_tls_certificate());
    out.add(resource_type::secret, name, secret);
  }
}

// Envoy chooses among the certificates by SNI, so the listener does not depend on their contents.
m::result<void> terminate_listener_tls(const m::ProxyConfig& config,
                                       const m::ApiGatewayListener& listener,
                                       listener_v3::FilterChain& chain, resource_set& out) {
  if (listener.tls().certificates().empty())
    return {};
  tls_v3::DownstreamTlsContext context;
  auto& common = *context.mutable_common_tls_context();
  if (auto set = set_tls_parameters(m::config_entries::tls_settings_of(listener.tls()),
                                    *common.mutable_tls_params());
      !set)
    return set;
  std::set<std::string> seen;
  for (const auto& wanted : listener.tls().certificates()) {
    const auto name = certificate_secret_name(wanted.kind(), wanted.name());
    if (!seen.insert(name).second)
      continue;
    add_certificate_secret(config.api_gateway().inline_certificates(), name, out);
    add_certificate_secret(config.api_gateway().file_certificates(), name, out);
    refer_to_secret(name, *common.add_tls_certificate_sds_secret_configs());
  }
  if (listener.protocol() == "http") {
    common.add_alpn_protocols("h2");
    common.add_alpn_protocols("http/1.1");
  }
  set_tls_socket(context, *chain.mutable_transport_socket());
  return {};
}

m::JwtRequirement all_jwt_providers_of(const bound_listener& bound) {
  auto all = bound.listener->override().jwt();
  all.MergeFrom(bound.listener->default_().jwt());
  for (const auto& attached : bound.http_routes) {
    if (!attached.problem.empty())
      continue;
    for (const auto& rule : attached.route->rules())
      all.MergeFrom(rule.filters().jwt());
  }
  return all;
}

// Where routes require tokens, no spelling of a protected path may reach an open route.
void set_edge_http_rules(const m::ProxyConfig& config, bool has_jwt, http_manager& manager) {
  set_request_normalization(config, manager);
  set_forwarded_headers(config, manager);
  manager.mutable_normalize_path()->set_value(true);
  if (!has_jwt)
    return;
  manager.set_merge_slashes(true);
  if (manager.path_with_escaped_slashes_action() == http_manager::IMPLEMENTATION_SPECIFIC_DEFAULT)
    manager.set_path_with_escaped_slashes_action(http_manager::UNESCAPE_AND_REDIRECT);
}

void report_route_defects(const m::HttpRoute& route, resource_set& out) {
  m::ConfigEntry entry;
  *entry.mutable_http_route() = route;
  for (const auto& why : m::config_entries::envoy_defects(entry, m::format_origin::stored))
    out.warn("http-route " + m::go_quote(route.name()) + ": a part is left out: " + why);
}

class api_gateway_resources {
 public:
  api_gateway_resources(const m::ProxyConfig& config, resource_set& out)
      : config_(config), out_(out) {}

  m::result<void> add() {
    if (!config_.api_gateway().has_gateway())
      out_.warn("there is no api-gateway config entry " + m::go_quote(config_.service().service()));
    for (const auto& upstream : config_.upstreams()) {
      if (auto added = add_upstream_clusters(config_, upstream, out_); !added)
        return added;
      backends_.emplace(upstream.name(), &upstream);
    }
    for (const auto& route : config_.api_gateway().http_routes())
      report_route_defects(route, out_);
    const auto binding = m::config_entries::bind_routes(
        config_, [this](const std::string& service) { return backend_protocol(service); });
    for (const auto& [route, conditions] : binding.routes) {
      for (const auto& condition : conditions) {
        if (condition.status() != "True")
          out_.warn(fmt::format("{} {} is not bound: {}", route.first, m::go_quote(route.second),
                                condition.message()));
      }
    }
    for (const auto& bound : binding.listeners) {
      if (const auto served = serve(bound); !served)
        out_.warn(fmt::format("listener {} is not served: {}", m::go_quote(bound.listener->name()),
                              served.error().detail));
    }
    return {};
  }

 private:
  m::result<std::string> backend_protocol(const std::string& service) const {
    const auto found = backends_.find(service);
    if (found == backends_.end())
      return m::failure{m::errc::unavailable, "its discovery chain is not known"};
    if (!found->second->has_chain())
      return m::failure{m::errc::unavailable, found->second->problem()};
    return found->second->chain().protocol();
  }

  m::result<void> serve(const bound_listener& bound) {
    const auto& wanted = *bound.listener;
    const bool is_tcp = wanted.protocol() == "tcp";
    if (!bound.problem.empty())
      return m::failure{m::errc::failed, bound.problem};
    if (is_tcp && bound.tcp_routes.empty())
      return m::failure{m::errc::failed, "no tcp-route is bound to it"};
    listener_v3::FilterChain chain;
    if (auto secured = terminate_listener_tls(config_, wanted, chain, out_); !secured)
      return secured;
    const auto port = static_cast<int>(wanted.port());
    const auto stat_prefix = fmt::format("ingress_upstream_{}", port);
    if (is_tcp) {
      const auto& backend = *backends_.at(bound.tcp_routes.front()->services(0).name());
      add_tcp_proxy(config_, stat_prefix, cluster_name_of(backend), chain);
      retry_beyond_zone(backend, chain);
    } else if (auto added = add_http(bound, stat_prefix, chain); !added) {
      return added;
    }
    for (const auto& host : bind_hosts_of(config_, out_)) {
      auto listener = make_edge_listener(config_, wanted.protocol(), host, port, out_);
      *listener.add_filter_chains() = chain;
      add_listener(listener, out_);
    }
    return {};
  }

  m::result<void> add_http(const bound_listener& bound, const std::string& stat_prefix,
                           listener_v3::FilterChain& chain) {
    const auto& wanted = *bound.listener;
    route_v3::RouteConfiguration routes;
    routes.set_name(std::to_string(wanted.port()));
    auto manager = make_http_manager(config_, stat_prefix, "http", routes.name());
    if (!manager)
      return manager.error();
    const auto jwt = all_jwt_providers_of(bound);
    set_edge_http_rules(config_, !jwt.providers().empty(), *manager);
    if (wanted.has_max_request_headers_kb())
      manager->mutable_max_request_headers_kb()->set_value(wanted.max_request_headers_kb());
    // Also without providers: open connections get new routes but keep their filters.
    if (auto added = add_jwt_filters(config_, jwt, *manager, out_); !added)
      return added;
    add_http_manager(*std::move(manager), chain);
    add_gateway_hosts(config_, backends_, bound, routes);
    add_retrying_routes(config_, std::move(routes), out_);
    return {};
  }

  const m::ProxyConfig& config_;
  resource_set& out_;
  gateway_backends backends_;
};

}  // namespace

m::result<void> add_api_gateway(const m::ProxyConfig& config, resource_set& out) {
  return api_gateway_resources(config, out).add();
}

}  // namespace troupe::gateway::xds
