#include "actors/mesh/mesh_proxy/transparent_routes_core.hpp"

#include <algorithm>

#include <fmt/core.h>

#include "messages/ca/ingress_names.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/destination_names.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::actors::mesh_proxy {

// The agent has given each virtual or direct address to one upstream.
transparent_routes::transparent_routes(const messages::ProxyConfig& config,
                                       std::vector<std::string>& warnings)
    : is_complete_(!config.partial() && config.service().proxy().mode() == "transparent"),
      allows_passthrough_(!config.mesh().transparent_proxy().mesh_destinations_only()) {
  const auto add = [this](const std::string& address, const transparent_route& route) {
    by_address_.try_emplace({messages::ip_address_bytes(address), 0}, route);
  };
  for (int index = 0; index < config.upstreams_size(); ++index) {
    const auto& upstream = config.upstreams(index);
    for (const auto& address : upstream.virtual_addresses())
      add(address, {route_kind::service, index});
    for (const auto& [id, target] : upstream.targets()) {
      for (const auto& endpoint : target.dialed_directly())
        add(endpoint.address(), {route_kind::instance, index, id});
    }
    // Without its chain, the instances that are dialed directly are unknown.
    if (upstream.unknown() && !upstream.virtual_addresses().empty() &&
        upstream.definition().destination_peer().empty())
      is_complete_ = false;
  }
  for (int index = 0; index < config.upstreams_size(); ++index)
    add_destination(config.upstreams(index), index, warnings);
}

void transparent_routes::add_destination(const messages::ProxyUpstream& upstream, int index,
                                         std::vector<std::string>& warnings) {
  const auto port = static_cast<int>(upstream.destination().port());
  for (const auto& address : upstream.destination().addresses()) {
    const auto claim = [&](route_table& table, const std::string& key) {
      const transparent_route route{route_kind::destination, index, address};
      return !key.empty() && !table.contains({key, 0}) &&
             table.try_emplace({key, port}, route).second;
    };
    const auto warn = [&](std::string_view what) {
      warnings.push_back(fmt::format("upstream {}: the address {} {}",
                                     messages::go_quote(upstream.name()),
                                     messages::go_quote(address), what));
    };
    const auto bytes = messages::ip_address_bytes(address);
    const bool is_name = bytes.empty();
    if (is_name)
      inspected_ports_.insert(port);
    if (is_name && !upstream.protocol().empty() && upstream.protocol() != "tcp") {
      host_header_ports_.insert(port);
      warn("is matched by the Host header, which needs Envoy; only TLS passes through on its port");
    } else if (is_name ? !claim(by_server_name_, messages::certificates::tls_name_of(address))
                       : !claim(by_address_, bytes)) {
      warn("is invalid or already in use");
    }
  }
}

transparent_route transparent_routes::find(const socket_address& original,
                                           const std::optional<std::string>& server_name) const {
  const auto bytes = messages::ip_address_bytes(original.host);
  const int port = original.port;
  for (const int each : {0, port}) {
    if (const auto found = by_address_.find({bytes, each}); found != by_address_.end())
      return found->second;
  }
  if (!server_name && inspected_ports_.contains(port))
    return {route_kind::needs_server_name};
  const auto name = server_name.value_or("");
  if (const auto found = by_server_name_.find({name, port}); found != by_server_name_.end())
    return found->second;
  if (!is_complete_)
    return {route_kind::unknown};
  // It could be for that destination, to which the gateway may add TLS.
  if (name.empty() && host_header_ports_.contains(port))
    return {.detail =
                "a destination on this port is matched by the Host header, which needs Envoy"};
  if (messages::is_assigned_range(bytes))
    return {.detail =
                "no upstream has this virtual IP; check the intentions and the proxy's token"};
  if (!allows_passthrough_)
    return {.detail = "it is outside the mesh, and MeshDestinationsOnly is set"};
  return {route_kind::passthrough};
}

messages::ProxyUpstream upstream_of(const transparent_route& route, const socket_address& original,
                                    const messages::ProxyConfig& config) {
  auto upstream = config.upstreams(route.upstream);
  if (route.kind == route_kind::service)
    return upstream;
  const auto id = route.kind == route_kind::instance ? route.detail : upstream.name();
  auto& target = (*upstream.mutable_targets())[id];
  if (route.kind == route_kind::instance) {
    target.clear_endpoints();
    auto& endpoint = *target.add_endpoints();
    endpoint.set_address(original.host);
    endpoint.set_port(original.port);
    endpoint.set_healthy(true);
  } else {
    target.set_sni(messages::destination_sni(config, target.service(), route.detail));
  }
  upstream.clear_splits();
  auto& split = *upstream.add_splits();
  split.set_weight(1);
  split.add_targets(id);
  return upstream;
}

void keep_implied_upstreams(const messages::ProxyConfig& before, messages::ProxyConfig& config) {
  const auto is_implied = [](const auto& each) { return each.definition().centrally_configured(); };
  auto& upstreams = *config.mutable_upstreams();
  // They are one lookup, so one of them shows that the others are gone for good.
  const bool has_list = std::ranges::any_of(upstreams, is_implied);
  std::set<std::string> taken;
  for (const auto& each : upstreams)
    taken.insert(each.virtual_addresses().begin(), each.virtual_addresses().end());
  for (const auto& old : before.upstreams()) {
    const auto found = std::ranges::find(upstreams, old.name(), &messages::ProxyUpstream::name);
    if (found == upstreams.end()) {
      if (!has_list && is_implied(old))
        *upstreams.Add() = old;
      continue;
    }
    for (const auto& address : old.virtual_addresses()) {
      if (!taken.contains(address))
        found->add_virtual_addresses(address);
    }
  }
}

}  // namespace troupe::actors::mesh_proxy
