// The outbound listener of a transparent proxy, which chooses by a connection's original
// destination.
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/dead_instances.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/listeners.hpp"
#include "gateway/xds/resources/routes.hpp"
#include "gateway/xds/resources/settings_report.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/ca/ingress_names.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/destination_names.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::gateway::xds {

namespace {

constexpr int default_outbound_port = 15001;
constexpr const char* passthrough_cluster = "original-destination";

cluster_message original_destination_cluster(const std::string& name,
                                             std::int64_t connect_timeout) {
  cluster_message cluster;
  cluster.set_name(name);
  cluster.set_type(cluster_message::ORIGINAL_DST);
  cluster.set_lb_policy(cluster_message::CLUSTER_PROVIDED);
  values::set_duration(connect_timeout > 0 ? connect_timeout : 5'000 * values::ns_per_ms,
                       *cluster.mutable_connect_timeout());
  return cluster;
}

// `bytes`: of ip_address_bytes().
void match_address(const std::string& bytes, listener_v3::FilterChainMatch& match) {
  auto& range = *match.add_prefix_ranges();
  range.set_address_prefix(m::ip_text(bytes));
  range.mutable_prefix_len()->set_value(static_cast<std::uint32_t>(bytes.size() * 8));
}

route_v3::RouteAction& add_host_route(const std::string& cluster,
                                      const std::vector<std::string>& domains,
                                      route_v3::RouteConfiguration& routes) {
  auto& host = *routes.add_virtual_hosts();
  host.set_name(cluster);
  host.mutable_domains()->Assign(domains.begin(), domains.end());
  auto& route = *host.add_routes();
  route.mutable_match()->set_prefix("/");
  route.mutable_route()->set_cluster(cluster);
  return *route.mutable_route();
}

// An inspector waits for the client's first bytes, which would stall a protocol such as MySQL. So
// it runs only on the ports that need it.
void add_inspector(const std::string& name, const std::string& type, const std::set<int>& ports,
                   listener_v3::Listener& listener) {
  if (ports.empty())
    return;
  add_listener_filter("envoy.filters.listener." + name,
                      fmt::format("envoy.extensions.filters.listener.{}.v3.{}", name, type),
                      listener);
  auto& enabled = *listener.mutable_listener_filters()
                       ->rbegin()
                       ->mutable_filter_disabled()
                       ->mutable_not_match();
  for (const int port : ports) {
    auto& rule = ports.size() == 1 ? enabled : *enabled.mutable_or_match()->add_rules();
    rule.mutable_destination_port_range()->set_start(port);
    rule.mutable_destination_port_range()->set_end(port + 1);
  }
  listener.mutable_listener_filters_timeout()->set_seconds(5);
  listener.set_continue_on_listener_filters_timeout(true);
}

class outbound_listener {
 public:
  outbound_listener(const m::ProxyConfig& config, int port, resource_set& out)
      : config_(config),
        out_(out),
        listener_(make_listener(config, "outbound_listener", "127.0.0.1", port, false)) {}

  m::result<void> add_virtual_addresses(const m::ProxyUpstream& upstream) {
    listener_v3::FilterChain chain;
    for (const auto& address : upstream.virtual_addresses())
      claim_address(upstream, address, chain);
    if (!chain.has_filter_chain_match())
      return {};
    auto added = add_upstream_filter(config_, upstream, chain, out_);
    on_any_port_.push_back(std::move(chain));
    return added;
  }

  m::result<void> add_direct_addresses(const m::ProxyUpstream& upstream) {
    std::map<std::string, const m::ProxyTarget*> in_order;
    for (const auto& [id, target] : upstream.targets())
      in_order.emplace(id, &target);
    for (const auto& [id, target] : in_order) {
      listener_v3::FilterChain chain;
      for (const auto& endpoint : target->dialed_directly())
        claim_address(upstream, endpoint.address(), chain);
      if (!chain.has_filter_chain_match())
        continue;
      auto cluster =
          original_destination_cluster("passthrough~" + target->sni(), target->connect_timeout());
      if (auto set = dial_with_mtls(config_, *target, *cluster.mutable_transport_socket(), out_);
          !set)
        return set;
      add_cluster(cluster, out_);
      add_tcp_proxy(
          config_,
          fmt::format("upstream.{}.default.default.{}", target->service(), target->datacenter()),
          cluster.name(), chain);
      on_any_port_.push_back(std::move(chain));
    }
    return {};
  }

  m::result<void> add_destination(const m::ProxyUpstream& upstream) {
    if (!upstream.has_destination() || upstream.targets().empty())
      return {};
    report_upstream(upstream, out_);
    auto gateways = upstream.targets().begin()->second;
    for (const auto& address : upstream.destination().addresses()) {
      gateways.set_sni(m::destination_sni(config_, gateways.service(), address));
      auto cluster = make_cluster(gateways.sni(), gateways, protocol_of(upstream), out_);
      set_upstream_limits(upstream.definition(), cluster);
      set_unacknowledged_timeout(config_, protocol_of(upstream), cluster);
      if (auto set = dial_with_mtls(config_, gateways, *cluster.mutable_transport_socket(), out_);
          !set)
        return set;
      add_cluster(cluster, out_);
      if (auto added = add_destination_address(upstream, address, cluster.name()); !added)
        return added;
    }
    return {};
  }

  m::result<void> finish() {
    const bool passes_through = !config_.mesh().transparent_proxy().mesh_destinations_only();
    std::set<int> http_ports;
    for (auto& [port, routes] : by_host_header_) {
      if (passes_through)
        add_host_route(passthrough_cluster, {"*"}, routes).mutable_timeout();  // 0: none
      auto& chain = add_chain_on(port);
      auto& match = *chain.mutable_filter_chain_match();
      match.set_transport_protocol("raw_buffer");
      for (const auto* protocol : {"http/1.0", "http/1.1", "h2c"})
        match.add_application_protocols(protocol);
      if (auto added = add_routes(routes, "http", chain); !added)
        return added;
      http_ports.insert(port);
    }
    // Envoy does not fall back from the chains of a port to those without one.
    for (const auto& chain : on_any_port_) {
      *listener_.add_filter_chains() = chain;
      for (const int port : ports_)
        add_chain_on(port).MergeFrom(chain);
    }
    add_listener_filter("envoy.filters.listener.original_dst",
                        "envoy.extensions.filters.listener.original_dst.v3.OriginalDst", listener_);
    add_inspector("tls_inspector", "TlsInspector", tls_ports_, listener_);
    add_inspector("http_inspector", "HttpInspector", http_ports, listener_);
    // Without filters it closes the connection.
    auto& others = *listener_.mutable_default_filter_chain();
    others.set_name("outside-the-mesh");
    if (passes_through) {
      add_cluster(original_destination_cluster(passthrough_cluster, 0), out_);
      add_tcp_proxy(config_, fmt::format("upstream.{}", passthrough_cluster), passthrough_cluster,
                    others);
      refuse_own_address();
    }
    add_listener(listener_, out_);
    return {};
  }

 private:
  enum class matched_by : std::uint8_t { address, server_name, host_header };

  // Envoy rejects a listener in which two chains match alike. Port 0: any.
  bool claim(const m::ProxyUpstream& upstream, const std::string& address, int port, matched_by by,
             const std::string& value) {
    if (!value.empty() && claimed_.emplace(port, by, value).second)
      return true;
    out_.warn(about(upstream) + "the address " + m::go_quote(address) +
              " is invalid or already in use");
    return false;
  }

  void claim_address(const m::ProxyUpstream& upstream, const std::string& address,
                     listener_v3::FilterChain& chain) {
    if (const auto bytes = m::ip_address_bytes(address);
        claim(upstream, address, 0, matched_by::address, bytes))
      match_address(bytes, *chain.mutable_filter_chain_match());
  }

  listener_v3::FilterChain& add_chain_on(int port) {
    auto& chain = *listener_.add_filter_chains();
    chain.mutable_filter_chain_match()->mutable_destination_port()->set_value(
        static_cast<std::uint32_t>(port));
    return chain;
  }

  m::result<void> add_destination_address(const m::ProxyUpstream& upstream,
                                          const std::string& address, const std::string& cluster) {
    const auto port = static_cast<int>(upstream.destination().port());
    const auto protocol = protocol_of(upstream);
    const auto bytes = m::ip_address_bytes(address);
    const auto host = m::certificates::tls_name_of(address);
    if (!bytes.empty()) {
      // An address of the mesh stays with its upstream on all ports.
      const bool is_free = !claimed_.contains({0, matched_by::address, bytes});
      if (!claim(upstream, address, port, matched_by::address, is_free ? bytes : std::string()))
        return {};
    } else if (!claim(upstream, address, port,
                      protocol == "tcp" ? matched_by::server_name : matched_by::host_header,
                      host)) {
      return {};
    }
    ports_.insert(port);
    if (bytes.empty() && protocol != "tcp") {
      auto& routes = by_host_header_[port];
      routes.set_name(m::destination_sni(config_, "~http", std::to_string(port)));
      add_host_route(cluster, {host, fmt::format("{}:{}", host, port)}, routes);
      return {};
    }
    auto& chain = add_chain_on(port);
    if (bytes.empty()) {
      chain.mutable_filter_chain_match()->add_server_names(host);
      tls_ports_.insert(port);
    } else {
      match_address(bytes, *chain.mutable_filter_chain_match());
    }
    if (protocol == "tcp") {
      add_tcp_proxy(config_, "upstream." + cluster, cluster, chain);
      return {};
    }
    route_v3::RouteConfiguration routes;
    routes.set_name(cluster);
    add_host_route(cluster, {"*"}, routes);
    return add_routes(routes, protocol, chain);
  }

  m::result<void> add_routes(const route_v3::RouteConfiguration& routes,
                             const std::string& protocol, listener_v3::FilterChain& chain) {
    auto manager = make_http_manager(config_, "upstream." + routes.name(), protocol, routes.name());
    if (!manager)
      return manager.error();
    add_http_manager(*std::move(manager), chain);
    add_retrying_routes(config_, routes, out_);
    return {};
  }

  // A connection that was not redirected has this listener as its destination, and would loop.
  void refuse_own_address() {
    const auto port = static_cast<int>(listener_.address().socket_address().port_value());
    const auto loopback = m::ip_address_bytes("127.0.0.1");
    if (claimed_.contains({port, matched_by::address, loopback}) ||
        claimed_.contains({0, matched_by::address, loopback}))
      return;
    match_address(loopback, *add_chain_on(port).mutable_filter_chain_match());
  }

  const m::ProxyConfig& config_;
  resource_set& out_;
  listener_v3::Listener listener_;
  std::set<std::tuple<int, matched_by, std::string>> claimed_;
  std::vector<listener_v3::FilterChain> on_any_port_;
  std::map<int, route_v3::RouteConfiguration> by_host_header_;
  std::set<int> ports_;  // of destinations
  std::set<int> tls_ports_;
};

}  // namespace

m::result<void> add_transparent_outbound(const m::ProxyConfig& config, resource_set& out) {
  for (const auto& warning : config.warnings())
    out.warn(warning);
  const int given = config.service().proxy().transparent_proxy().outbound_listener_port();
  if (given != 0 && !values::is_port(given)) {
    out.warn("no outbound listener: OutboundListenerPort must be from 1 to 65535");
    return {};
  }
  outbound_listener listener(config, given == 0 ? default_outbound_port : given, out);
  // In the order of their right to an address.
  for (const auto step :
       {&outbound_listener::add_virtual_addresses, &outbound_listener::add_direct_addresses,
        &outbound_listener::add_destination}) {
    for (const auto& upstream : config.upstreams()) {
      if (auto added = (listener.*step)(upstream); !added)
        return added;
    }
  }
  return listener.finish();
}

}  // namespace troupe::gateway::xds
