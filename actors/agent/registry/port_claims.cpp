#include "actors/agent/registry/port_claims.hpp"

#include "actors/mesh/mesh_proxy/config_reader.hpp"
#include "actors/mesh/mesh_proxy/gateway_binds_core.hpp"
#include "actors/system/target_url.hpp"
#include "messages/mesh/central_config.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors {

namespace {

using messages::ip_address_bytes;

// One address, because a client that dials "localhost" tries both families.
bool is_localhost(const std::string& host) {
  const auto bytes = ip_address_bytes(host);
  return bytes == ip_address_bytes("127.0.0.1") || bytes == ip_address_bytes("::1") ||
         messages::folded(host) == "localhost";
}

bool is_loopback_host(const std::string& host) {
  const auto bytes = ip_address_bytes(host);
  return (bytes.size() == 4 && bytes.front() == 127) || is_localhost(host);
}

bool is_host_name(const std::string& host) {
  return !host.empty() && ip_address_bytes(host).empty() && !is_localhost(host);
}

// A wildcard, or a name, which can resolve to anything.
bool may_be_any_address(const std::string& host) {
  return ip_address_bytes(host).find_first_not_of('\0') == std::string::npos && !is_localhost(host);
}

bool addresses_overlap(const port_claim& a, const port_claim& b) {
  if (may_be_any_address(a.host) || may_be_any_address(b.host))
    return a.is_local && b.is_local;
  return ip_address_bytes(a.host) == ip_address_bytes(b.host) ||
         (is_localhost(a.host) && is_localhost(b.host));
}

// The public listeners come first. Invalid settings are for the proxy to report.
std::vector<port_claim> proxy_claims(const messages::NodeService& service) {
  const auto& proxy = service.proxy();
  std::vector<std::string> ignored;
  mesh_proxy::config_reader config(proxy.config(), {}, ignored);
  std::vector<port_claim> claims;
  if (service.kind() == "connect-proxy") {
    const auto or_loopback = [](const std::string& at) { return at.empty() ? "127.0.0.1" : at; };
    const auto host = config.text("bind_address");
    const auto port = static_cast<int>(config.number("bind_port").value_or(0));
    claims.push_back({port_use::listener, host.empty() ? service.address() : host,
                      port == 0 ? service.port() : port});
    for (const auto& upstream : proxy.upstreams())
      claims.push_back({.host = or_loopback(upstream.local_bind_address()),
                        .port = upstream.local_bind_port(),
                        .is_upstream = true});
    claims.push_back(
        {port_use::target, or_loopback(proxy.local_service_address()), proxy.local_service_port()});
  } else {
    for (const auto& bind : mesh_proxy::gateway_binds(service, ignored))
      claims.push_back({port_use::listener, bind.host, bind.port});
  }
  if (messages::is_hosted(service))
    return claims;  // it has no status listener
  for (const auto* key :
       {"envoy_prometheus_bind_addr", "envoy_stats_bind_addr", "envoy_ready_bind_addr"}) {
    if (const auto address = split_host_port(config.text(key)))
      claims.push_back({port_use::listener, address->host, port_number(address->port)});
  }
  return claims;
}

}  // namespace

port_claimant claimant_of(const messages::NodeService& service,
                          const local_address_test& is_local) {
  port_claimant made{.claims = {},
                     .identity = service.kind() == "connect-proxy"
                                     ? service.proxy().destination_service_name()
                                     : service.service(),
                     .is_hosted = messages::is_hosted(service)};
  auto& claims = made.claims;
  const bool is_of_nomad = service.id().starts_with("_nomad-");
  if (messages::is_proxy_or_gateway(service.kind())) {
    claims = proxy_claims(service);
    const bool has_own_namespace =
        is_of_nomad || (!claims.empty() && !is_local(claims.front().host));
    if (has_own_namespace && !made.is_hosted)
      claims = {{port_use::listener, service.address(), service.port()}};
  } else {
    const auto use = is_of_nomad ? port_use::task : port_use::service;
    claims.push_back({use, service.address(), service.port()});
    for (const auto& named : service.ports())
      claims.push_back({use, service.address(), named.port()});
  }
  std::erase_if(claims, [](const port_claim& claim) { return claim.port <= 0; });
  // A hosted listener keeps trying until the host has its address.
  for (auto& claim : claims)
    claim.is_local = (made.is_hosted && claim.use == port_use::listener) || is_local(claim.host);
  return made;
}

bool takes_port(claim_by one, claim_by other) {
  if (!one.owner.is_hosted || one.claim.use != port_use::listener ||
      !addresses_overlap(one.claim, other.claim))
    return false;
  if (other.claim.use == port_use::listener)
    return true;
  if (one.owner.identity == other.owner.identity)
    return forwards_to_own_upstream(other, one);
  // An external service often has the same port as the upstream listener that leads to it.
  if (other.claim.use != port_use::target)
    return !is_host_name(other.claim.host);
  return !one.owner.is_from_file || !other.owner.is_from_file;
}

bool exposes_port(claim_by one, claim_by other) {
  if (!one.owner.is_hosted || one.claim.use != port_use::target || one.owner.is_from_file ||
      one.owner.identity == other.owner.identity)
    return false;
  // A token that registered both may write both: one application can have several names.
  if (other.claim.use != port_use::listener && one.owner.credential == other.owner.credential)
    return false;
  if (addresses_overlap(one.claim, other.claim))
    return true;
  // An application often listens on all addresses, unless it has a loopback address of its own.
  return other.claim.use == port_use::service && other.claim.is_local && one.claim.is_local &&
         (is_localhost(one.claim.host) || !is_loopback_host(other.claim.host));
}

// A host name usually means another host or container, where the same port number is no mistake.
bool forwards_to_own_upstream(claim_by one, claim_by other) {
  return one.claim.use == port_use::target && other.claim.is_upstream &&
         one.owner.identity == other.owner.identity && !is_host_name(one.claim.host) &&
         !is_host_name(other.claim.host) && addresses_overlap(one.claim, other.claim);
}

}  // namespace troupe::actors
