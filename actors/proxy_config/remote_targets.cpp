#include "actors/proxy_config/remote_targets.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string_view>
#include <utility>

#include "actors/runtime/spiffe_id.hpp"
#include "messages/failure_text.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::proxy_config {

namespace {

bool has_healthy_endpoint(const m::ProxyTarget& target) {
  return std::ranges::any_of(target.endpoints(), &m::ProxyEndpoint::healthy);
}

bool is_name_in_peer(const std::string& sni, const std::string& trust_domain) {
  constexpr std::size_t longest_sni = 255;
  return sni.size() <= longest_sni && m::folded(sni).ends_with(".external." + trust_domain) &&
         std::ranges::all_of(sni, [](char c) { return c > ' ' && c <= '~' && c != '*'; });
}

template <class Response>
bool report_missing(watched<Response> input, const std::string& what, m::ProxyTarget& out) {
  out.clear_endpoints();
  out.set_problem(input.failure != nullptr ? what + ": " + m::text_of(*input.failure)
                                           : "waiting for " + what);
  return input.failure != nullptr;
}

// The gateways are healthy for this target only while the service is, so that failover works.
bool use_gateways_of(const std::string& datacenter, bool is_reachable,
                     const upstream_origin& origin, watch_source& watches, m::ProxyTarget& out) {
  const auto gateways = watch_mesh_gateways(datacenter, watches);
  if (gateways.response == nullptr)
    return report_missing(gateways, "the mesh gateways of " + datacenter, out);
  const bool is_healthy = is_reachable && has_healthy_endpoint(out);
  out.clear_endpoints();
  add_endpoints(gateways.response->instances(), datacenter != origin.datacenter, false, out);
  for (auto& endpoint : *out.mutable_endpoints())
    endpoint.set_healthy(endpoint.healthy() && is_healthy);
  if (out.endpoints().empty())
    out.set_problem(gateways.response->meta().filtered()
                        ? "the token lacks service:read or node:read for the mesh gateways of " +
                              datacenter
                        : datacenter + " has no mesh gateway");
  return true;
}

// Empty: it can be followed.
std::string mode_problem(const std::string& mode, const upstream_origin& origin) {
  if (origin.is_proxyless)
    return "a proxyless client cannot pass through mesh gateways";
  if (mode != "local" && mode != "remote")
    return "the mesh gateway mode " + m::go_quote(mode) + " is unknown";
  return {};
}

}  // namespace

watched<m::ServiceHealth> watch_mesh_gateways(const std::string& datacenter,
                                              watch_source& watches) {
  m::MeshGatewaysQuery query;
  query.mutable_context()->set_datacenter(datacenter);
  query.mutable_options()->set_consistency(m::STALE);
  return watches.get<m::ServiceHealth>(std::move(query));
}

bool route_through_gateways(const std::string& mode, const upstream_origin& origin,
                            watch_source& watches, m::ProxyTarget& out) {
  if (auto problem = mode_problem(mode, origin); !problem.empty()) {
    out.clear_endpoints();
    out.set_problem(std::move(problem));
    return true;
  }
  out.set_mesh_gateway(mode);
  if (mode == "remote")
    return use_gateways_of(out.datacenter(), true, origin, watches, out);
  // The local gateway needs a remote one, which this token may not see.
  const auto* remote = watch_mesh_gateways(out.datacenter(), watches).response;
  bool is_reachable = true;
  if (remote != nullptr && !remote->meta().filtered()) {
    m::ProxyTarget next_hop;
    add_endpoints(remote->instances(), true, false, next_hop);
    is_reachable = has_healthy_endpoint(next_hop);
    if (next_hop.endpoints().empty())
      out.set_problem(out.datacenter() + " has no mesh gateway");
  }
  return use_gateways_of(origin.datacenter, is_reachable, origin, watches, out);
}

bool build_peer_target(const std::string& mode, const upstream_origin& origin,
                       const instance_list* instances, watch_source& watches, m::ProxyTarget& out) {
  // A peer's services are always behind its gateways.
  out.set_mesh_gateway(mode.empty() || mode == "none" ? "remote" : mode);
  out.set_problem(mode_problem(out.mesh_gateway(), origin));
  if (!out.problem().empty())
    return true;
  const auto peer = out.peer().peer();
  m::PeerTrustQuery trust_query;
  trust_query.set_peer(peer);
  const auto trust = watches.get<m::PeerTrustBundles>(std::move(trust_query));
  watched<m::ServiceHealth> health;
  if (instances == nullptr) {
    m::ServiceHealthQuery query;
    query.mutable_selection()->set_service(out.service());
    query.mutable_selection()->set_by(m::ServiceSelection::CONNECT);
    query.mutable_selection()->set_peer(peer);
    health = watches.get<m::ServiceHealth>(std::move(query));
    instances = health.response != nullptr ? &health.response->instances() : nullptr;
  }
  if (trust.response == nullptr)
    return report_missing(trust, "the roots of its peer", out);
  if (trust.response->bundles().empty() || trust.response->bundles(0).roots().empty()) {
    out.set_problem("no peering " + m::go_quote(peer) + " is established and usable in the mesh");
    return true;
  }
  *out.mutable_peer() = trust.response->bundles(0);
  if (instances == nullptr)
    return report_missing(health, "its instances", out);
  add_imported_instances(*instances, out);
  if (out.endpoints().empty())
    out.set_problem(health.response != nullptr && health.response->meta().filtered()
                        ? "the token lacks service:read or node:read for its instances"
                        : "the peer does not export it as a mesh service, or has no mesh gateway");
  return out.mesh_gateway() != "local" || out.endpoints().empty() ||
         use_gateways_of(origin.datacenter, true, origin, watches, out);
}

void add_imported_instances(const instance_list& instances, m::ProxyTarget& out) {
  const auto trust_domain = m::folded(out.peer().trust_domain());
  std::set<std::string> ids;
  instance_list usable;
  for (const auto& instance : instances) {
    const auto& meta = instance.service().connect().peer_meta();
    if (meta.sni().empty() || !is_name_in_peer(meta.sni(0), trust_domain))
      continue;
    for (const auto& id : meta.spiffe_id()) {
      const auto parsed = parse_service_spiffe_id(id);
      if (parsed && m::folded(parsed->trust_domain) == trust_domain)
        ids.insert(id);
    }
    if (usable.empty()) {
      out.set_sni(meta.sni(0));
      out.set_protocol(meta.protocol());
    }
    *usable.Add() = instance;
  }
  if (ids.empty())
    return;
  out.set_spiffe_id(ids.extract(ids.begin()).value());
  out.mutable_other_spiffe_ids()->Assign(ids.begin(), ids.end());
  add_endpoints(usable, true, false, out);
}

}  // namespace troupe::actors::proxy_config
