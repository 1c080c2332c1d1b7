#include "gateway/xds/resources/inbound.hpp"

#include <set>
#include <utility>

#include <fmt/format.h>

#include "gateway/xds/resources/authorization.hpp"
#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/dead_instances.hpp"
#include "gateway/xds/resources/envoy_json.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/opaque_config.hpp"
#include "gateway/xds/resources/routes.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/envoy/connection_limit.pb.h"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

constexpr const char* public_listener = "public_listener";

route_v3::Route& add_only_route(const std::string& name, const std::string& cluster,
                                http_manager& manager) {
  auto& routes = *manager.mutable_route_config();
  routes.set_name(name);
  auto& host = *routes.add_virtual_hosts();
  host.set_name(name);
  host.add_domains("*");
  auto& route = *host.add_routes();
  route.mutable_route()->set_cluster(cluster);
  return route;
}

void admit_source(const std::string& address, std::uint32_t bits, listener_v3::FilterChain& chain) {
  auto& range = *chain.mutable_filter_chain_match()->add_source_prefix_ranges();
  range.set_address_prefix(address);
  range.mutable_prefix_len()->set_value(bits);
}

class inbound_builder {
 public:
  inbound_builder(const m::ProxyConfig& config, resource_set& out)
      : config_(config),
        proxy_(config.service().proxy()),
        settings_(proxy_.config()),
        protocol_(settings_.protocol().empty() ? "tcp" : settings_.protocol()),
        out_(out) {}

  m::result<void> add_all() {
    if (auto found = find_bind_address(); !found)
      return found;
    add_local_app();
    auto listener = settings_.text("envoy_public_listener_json").empty() ? generated_listener()
                                                                         : custom_listener();
    if (!listener)
      return listener.error();
    if (listener->has_address()) {
      used_ports_.insert(static_cast<int>(listener->address().socket_address().port_value()));
      add_listener(*listener, out_);
    }
    for (const auto& path : proxy_.expose().paths()) {
      if (auto added = add_exposed_path(path); !added)
        return added;
    }
    return {};
  }

 private:
  // A wider address than the one that was asked for could expose the service.
  m::result<void> find_bind_address() {
    const auto& wanted = settings_.text("bind_address");
    address_ = wanted.empty() ? config_.service().address() : wanted;
    if (address_.empty())
      address_ = "0.0.0.0";
    if (address_ == "localhost")
      address_ = "127.0.0.1";
    if (values::is_ip_address(address_))
      return {};
    if (!wanted.empty())
      return m::failure{m::errc::failed, "Config key \"bind_address\" must be an IP address: " +
                                             m::go_quote(wanted)};
    out_.warn("Envoy cannot bind to the host name " + m::go_quote(address_) +
              ", so the public listener uses 0.0.0.0; set bind_address");
    address_.clear();
    return {};
  }

  cluster_message local_cluster(const std::string& name, int port, const std::string& protocol) {
    envoy::config::core::v3::Address address;
    const auto& host = proxy_.local_service_address();
    if (port == proxy_.local_service_port() && !proxy_.local_service_socket_path().empty())
      address.mutable_pipe()->set_path(proxy_.local_service_socket_path());
    else
      values::set_address(host.empty() ? "127.0.0.1" : host, port, address);
    auto cluster = make_static_cluster(
        name, address, settings_.number("local_connect_timeout_ms").value_or(0) * values::ns_per_ms,
        protocol);
    // Else Envoy's default of 1,024 would undercut a higher limit.
    if (const auto limit = settings_.number("max_inbound_connections").value_or(0); limit > 0)
      cluster.mutable_circuit_breakers()->add_thresholds()->mutable_max_connections()->set_value(
          limit);
    return cluster;
  }

  void add_local_app() {
    if (const auto& json = settings_.text("envoy_local_cluster_json"); !json.empty()) {
      const auto custom = parse_envoy_resource<cluster_message>(json);
      if (custom) {
        local_app_ = custom->name();
        add_cluster(*custom, out_);
        return;
      }
      out_.warn("envoy_local_cluster_json is ignored: " + custom.error().detail);
    }
    add_cluster(local_cluster(local_app_, proxy_.local_service_port(), protocol_), out_);
  }

  // In front of the filter that ends the chain.
  void limit_connections(listener_v3::FilterChain& chain) const {
    const auto count = settings_.number("max_inbound_connections").value_or(0);
    if (count == 0)
      return;
    envoy::extensions::filters::network::connection_limit::v3::ConnectionLimit limit;
    limit.set_stat_prefix("inbound_connection_limit");
    limit.mutable_max_connections()->set_value(count);
    auto& filter = *chain.add_filters();
    filter.set_name("envoy.filters.network.connection_limit");
    pack(limit, *filter.mutable_typed_config());
    if (const int size = chain.filters_size(); size > 1)
      chain.mutable_filters()->SwapElements(size - 2, size - 1);
  }

  m::result<listener_v3::Listener> custom_listener() {
    auto listener = make_custom_public_listener(config_, protocol_, out_);
    if (!listener)
      return listener;
    if (!listener->has_address())
      return m::failure{m::errc::failed, "envoy_public_listener_json: it has no address"};
    for (auto& chain : *listener->mutable_filter_chains())
      limit_connections(chain);
    if (listener->has_default_filter_chain())
      limit_connections(*listener->mutable_default_filter_chain());
    for (const auto* key : {"local_request_timeout_ms", "local_idle_timeout_ms",
                            "balance_inbound_connections", "max_request_headers_kb"}) {
      if (settings_.find(key) != nullptr)
        out_.warn(
            fmt::format("Config key \"{}\" does not apply to envoy_public_listener_json", key));
    }
    if (proxy_.mutual_tls_mode() == "permissive")
      out_.warn("MutualTLSMode permissive does not apply to envoy_public_listener_json");
    return listener;
  }

  m::result<void> add_public_filters(listener_v3::FilterChain& chain) {
    const protected_service service{proxy_.destination_service_name(), config_.intentions(),
                                    config_.peers()};
    if (protocol_ == "tcp") {
      add_tcp_proxy(config_, public_listener, local_app_, chain);
      return authorize_connections(config_, service, chain, out_);
    }
    auto manager = make_http_manager(config_, public_listener, protocol_, {});
    if (!manager)
      return manager.error();
    auto& route = add_only_route(public_listener, local_app_, *manager);
    route.mutable_match()->set_prefix("/");
    if (const auto ms = settings_.number("local_request_timeout_ms"))
      values::set_duration(*ms * values::ns_per_ms, *route.mutable_route()->mutable_timeout());
    if (const auto ms = settings_.number("local_idle_timeout_ms"))
      values::set_duration(*ms * values::ns_per_ms, *route.mutable_route()->mutable_idle_timeout());
    set_inbound_http_rules(config_, *manager);
    mark_undelivered(*manager);
    if (auto authorized = authorize_requests(config_, service, *manager, out_); !authorized)
      return authorized;
    add_http_manager(*std::move(manager), chain);
    return {};
  }

  // Redirected connections to the application's own port pass without mTLS or intentions.
  void add_permissive_chain(int public_port, listener_v3::Listener& listener) {
    const int port = proxy_.local_service_port();
    if (proxy_.mode() != "transparent" || !values::is_port(port) || port == public_port) {
      out_.warn(
          "MutualTLSMode permissive has no effect: it needs the transparent mode and a "
          "LocalServicePort other than the proxy's port");
      return;
    }
    add_listener_filter("envoy.filters.listener.original_dst",
                        "envoy.extensions.filters.listener.original_dst.v3.OriginalDst", listener);
    auto& chain = *listener.add_filter_chains();
    chain.mutable_filter_chain_match()->mutable_destination_port()->set_value(
        static_cast<std::uint32_t>(port));
    add_tcp_proxy(config_, "permissive_public_listener", local_app_, chain);
    limit_connections(chain);
  }

  // Without an address if the proxy has nothing to listen on.
  m::result<listener_v3::Listener> generated_listener() {
    const auto wanted = settings_.number("bind_port").value_or(0);
    const int port = values::is_port(wanted) ? static_cast<int>(wanted) : config_.service().port();
    envoy::config::core::v3::Pipe pipe;
    pipe.set_path(config_.service().socket_path());
    if (!values::is_port(port) && pipe.path().empty()) {
      out_.warn("the proxy has no port, so it has no public listener");
      return listener_v3::Listener();
    }
    auto listener = values::is_port(port)
                        ? make_listener(config_, public_listener,
                                        address_.empty() ? "0.0.0.0" : address_, port, true)
                        : make_pipe_listener(config_, public_listener, pipe, true);
    if (settings_.text("balance_inbound_connections") == "exact_balance")
      listener.mutable_connection_balance_config()->mutable_exact_balance();
    auto& chain = *listener.add_filter_chains();
    if (auto required =
            require_mtls(config_, {config_.leaf(), config_.peers()}, protocol_, chain, out_);
        !required)
      return required.error();
    if (auto added = add_public_filters(chain); !added)
      return added.error();
    limit_connections(chain);
    if (proxy_.mutual_tls_mode() == "permissive")
      add_permissive_chain(port, listener);
    return listener;
  }

  std::string exposed_cluster(int port, const std::string& protocol) {
    if (port == proxy_.local_service_port() &&
        values::is_http2(protocol) == values::is_http2(protocol_))
      return local_app_;
    auto name = fmt::format("exposed_cluster_{}", port);
    auto cluster = local_cluster(name, port, protocol);
    // One port may serve an HTTP check and a gRPC check.
    const auto& all = out_.of(resource_type::cluster);
    if (const auto known = all.find(name);
        known != all.end() && known->second.bytes != serialized(cluster)) {
      name += "_" + protocol;
      cluster = local_cluster(name, port, protocol);
    }
    add_cluster(cluster, out_);
    return name;
  }

  void admit_only_agent(listener_v3::FilterChain& chain) const {
    // Envoy rejects an IPv6 range on a host without IPv6.
    const bool is_v6 = address_.find(':') != std::string::npos;
    const auto& agent = config_.agent_address();
    admit_source("127.0.0.0", 8, chain);
    if (is_v6)
      admit_source("::1", 128, chain);
    if (values::is_ip_address(agent) && agent != "::1" &&
        is_v6 == (agent.find(':') != std::string::npos))
      admit_source(agent, is_v6 ? 128 : 32, chain);
  }

  // Why it cannot be exposed; empty: it can.
  std::string exposure_defect(const m::ExposePath& path) const {
    if (address_.empty())
      return "it needs an IP address in bind_address";
    if (!path.path().starts_with('/'))
      return "its Path must start with /";
    if (const auto protocol = m::folded(path.protocol());
        !protocol.empty() && protocol != "http" && !values::is_http2(protocol))
      return "its Protocol must be http or http2";
    if (!values::is_port(path.listener_port()))
      return "it has no valid ListenerPort";
    if (used_ports_.contains(path.listener_port()))
      return "another listener has its ListenerPort";
    if (!values::is_port(path.local_path_port()) && proxy_.local_service_socket_path().empty())
      return "it has no valid LocalPathPort";
    return {};
  }

  m::result<void> add_exposed_path(const m::ExposePath& path) {
    if (const auto why = exposure_defect(path); !why.empty()) {
      out_.warn("the path " + m::go_quote(path.path()) + " is not exposed: " + why);
      return {};
    }
    used_ports_.insert(path.listener_port());
    auto label = path.path();
    std::erase_if(label, [](char c) { return !m::is_alphanumeric(c); });
    const auto name = fmt::format("exposed_path_filter_{}_{}", label, path.listener_port());
    const std::string protocol = values::is_http2(m::folded(path.protocol())) ? "http2" : "http";
    auto manager = make_http_manager(config_, name, protocol, {});
    if (!manager)
      return manager.error();
    // An upgraded connection could carry requests for any path.
    manager->clear_upgrade_configs();
    const int port = values::is_port(path.local_path_port()) ? path.local_path_port()
                                                             : proxy_.local_service_port();
    add_only_route(name, exposed_cluster(port, protocol), *manager)
        .mutable_match()
        ->set_path(path.path().substr(0, path.path().find('?')));
    auto listener =
        make_listener(config_, "exposed_path_" + label, address_, path.listener_port(), true);
    auto& chain = *listener.add_filter_chains();
    add_http_manager(*std::move(manager), chain);
    if (path.parsed_from_check())
      admit_only_agent(chain);
    add_listener(listener, out_);
    return {};
  }

  const m::ProxyConfig& config_;
  const m::ServiceProxy& proxy_;
  opaque_config settings_;
  std::string protocol_;
  resource_set& out_;
  std::string address_;  // empty: the service has a host name
  std::string local_app_ = "local_app";
  std::set<int> used_ports_;
};

}  // namespace

m::result<void> add_inbound(const m::ProxyConfig& config, resource_set& out) {
  return inbound_builder(config, out).add_all();
}

}  // namespace troupe::gateway::xds
