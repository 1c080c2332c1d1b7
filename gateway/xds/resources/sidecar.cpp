// A sidecar: its inbound side, and a listener and clusters for each upstream.
#include <charconv>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/envoy_json.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/inbound.hpp"
#include "gateway/xds/resources/opaque_config.hpp"
#include "gateway/xds/resources/settings_report.hpp"
#include "messages/mesh/own_port.hpp"

namespace troupe::gateway::xds {

namespace {

// A prepared query's cluster is named after the query, so it stays when the result moves to another
// service or datacenter. A default chain with that name makes it an upstream like any other.
m::ProxyUpstream with_query_chain(const m::ProxyConfig& config, m::ProxyUpstream upstream) {
  const auto& query = upstream.definition();
  const auto& datacenter = query.datacenter().empty() ? config.datacenter() : query.datacenter();
  const auto& id = upstream.name();
  auto& chain = *upstream.mutable_chain();
  chain.set_default_(true);
  chain.set_start_node(id);
  (*chain.mutable_nodes())[id].mutable_resolver()->set_target(id);
  (*chain.mutable_targets())[id].set_name(fmt::format(
      "{}.default.{}.query.{}", query.destination_name(), datacenter, config.trust_domain()));
  // So only its endpoints can be unknown.
  if (upstream.unknown() && upstream.targets().empty()) {
    upstream.set_unknown(false);
    (*upstream.mutable_targets())[id].set_unknown(true);
  }
  return upstream;
}

// As Go reads it: octal with a leading 0, else decimal.
std::optional<std::uint32_t> parse_socket_mode(std::string_view text) {
  if (text.empty())
    return 0;
  const int base = text.starts_with('0') ? 8 : 10;
  if (text.starts_with("0o"))
    text.remove_prefix(2);
  std::uint32_t mode = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), mode, base);
  if (error != std::errc() || end != text.data() + text.size() || mode > 0777)
    return std::nullopt;
  return mode;
}

m::result<listener_v3::Listener> bind_upstream(const m::ProxyConfig& config,
                                               const m::ProxyUpstream& upstream) {
  const auto& wanted = upstream.definition();
  const opaque_config proxy(config.service().proxy().config());
  if (auto why = m::own_port_refusal(config.service(), wanted);
      !why.empty() && proxy.text("envoy_local_cluster_json").empty())
    return m::failure{m::errc::failed, std::move(why)};
  if (wanted.local_bind_port() == 0) {
    const auto mode = parse_socket_mode(wanted.local_bind_socket_mode());
    if (!mode)
      return m::failure{m::errc::failed, "LocalBindSocketMode must be like \"0660\""};
    envoy::config::core::v3::Pipe pipe;
    pipe.set_path(wanted.local_bind_socket_path());
    pipe.set_mode(*mode);
    return make_pipe_listener(config, upstream.name(), pipe, false);
  }
  auto address = wanted.local_bind_address();
  if (address.empty() || address == "localhost")
    address = "127.0.0.1";
  if (!values::is_ip_address(address) || !values::is_port(wanted.local_bind_port()))
    return m::failure{m::errc::failed,
                      "LocalBindAddress and LocalBindPort must be an IP address and a port"};
  return make_listener(config, upstream.name(), address, wanted.local_bind_port(), false);
}

// An invalid one is not replaced by the generated listener, which would lack its filters.
void add_custom_listener(const m::ProxyConfig& config, const m::ProxyUpstream& upstream,
                         const std::string& json, resource_set& out) {
  const auto listener = parse_envoy_resource<listener_v3::Listener>(json);
  if (!listener) {
    out.warn(about(upstream) + "no listener: envoy_listener_json: " + listener.error().detail);
    return;
  }
  if (out.has(resource_type::listener, listener->name()))
    out.warn(about(upstream) + "no listener: envoy_listener_json: its name is in use");
  add_listener(*listener, out);
  if (protocol_of(upstream) != "tcp")
    add_upstream_routes(config, upstream, out);
}

m::result<void> add_sidecar_upstream(const m::ProxyConfig& config, const m::ProxyUpstream& upstream,
                                     resource_set& out) {
  const resource_set::placeholder_scope scope(out, upstream.unknown());
  out.set_partial(out.is_partial() || upstream.unknown());
  if (auto added = add_upstream_clusters(config, upstream, out); !added)
    return added;
  const auto& wanted = upstream.definition();
  const opaque_config settings(wanted.config());
  if (const auto& json = settings.text("envoy_listener_json"); !json.empty()) {
    if (upstream.chain().default_() || !upstream.has_chain()) {
      add_custom_listener(config, upstream, json, out);
      return {};
    }
    out.warn(about(upstream) +
             "envoy_listener_json is ignored: the service has a router, a splitter or a resolver");
  }
  if (wanted.local_bind_port() == 0 && wanted.local_bind_socket_path().empty())
    return {};
  auto listener = bind_upstream(config, upstream);
  if (!listener) {
    out.warn(about(upstream) + "no listener: " + listener.error().detail);
    return {};
  }
  if (settings.text("balance_outbound_connections") == "exact_balance")
    listener->mutable_connection_balance_config()->mutable_exact_balance();
  if (auto added = add_upstream_filter(config, upstream, *listener->add_filter_chains(), out);
      !added)
    return added;
  add_listener(*listener, out);
  return {};
}

}  // namespace

m::result<void> add_sidecar(const m::ProxyConfig& config, resource_set& out) {
  if (auto added = add_inbound(config, out); !added)
    return added;
  for (const auto& upstream : config.upstreams()) {
    if (upstream.has_destination())
      continue;
    auto added = upstream.definition().destination_type() == "prepared_query"
                     ? add_sidecar_upstream(config, with_query_chain(config, upstream), out)
                     : add_sidecar_upstream(config, upstream, out);
    if (!added)
      return added;
  }
  const resource_set::placeholder_scope scope(out, out.is_partial());
  if (config.service().proxy().mode() == "transparent")
    return add_transparent_outbound(config, out);
  return {};
}

}  // namespace troupe::gateway::xds
