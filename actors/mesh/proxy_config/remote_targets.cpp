#include "actors/mesh/proxy_config/remote_targets.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "actors/authorization/spiffe_id.hpp"
#include "actors/mesh/proxy_config/missing_input.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/reasons.hpp"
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

// A remote target has several inputs, so its problem names the one that failed.
template <class Response>
const Response* require_named(m::ProxyTarget& out, watched<Response> input,
                              const std::string& what) {
  const auto* found = require_for(out, input, what);
  if (found == nullptr)
    out.clear_endpoints();
  if (input.failure() != nullptr)
    out.set_problem(what + ": " + out.problem());
  return found;
}

// The gateways are healthy for this target only while the service is, so that failover works.
void use_gateways_of(const std::string& datacenter, bool is_reachable,
                     const upstream_origin& origin, watch_source& watches, m::ProxyTarget& out) {
  const auto* gateways = require_named(out, watch_mesh_gateways(datacenter, watches),
                                       "the mesh gateways of " + datacenter);
  if (gateways == nullptr)
    return;
  const bool is_healthy = is_reachable && has_healthy_endpoint(out);
  out.clear_endpoints();
  add_endpoints(gateways->instances(), datacenter != origin.datacenter, false, out);
  for (auto& endpoint : *out.mutable_endpoints())
    endpoint.set_healthy(endpoint.healthy() && is_healthy);
  if (!out.endpoints().empty())
    return;
  if (gateways->meta().filtered())
    set_problem(out, m::error_reason::permission_denied,
                "the token lacks service:read or node:read for the mesh gateways of " + datacenter);
  else
    set_problem(out, m::reasons::no_mesh_gateway, datacenter + " has no mesh gateway");
}

watched<m::PeerTrustBundles> watch_peer_trust(const std::string& peer, watch_source& watches) {
  m::PeerTrustQuery query;
  query.set_peer(peer);
  return watches.get<m::PeerTrustBundles>(std::move(query));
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

void route_through_gateways(const std::string& mode, const upstream_origin& origin,
                            watch_source& watches, m::ProxyTarget& out) {
  if (auto problem = mode_problem(mode, origin); !problem.empty()) {
    out.clear_endpoints();
    out.set_problem(std::move(problem));
    return;
  }
  out.set_mesh_gateway(mode);
  if (mode == "remote")
    return use_gateways_of(out.datacenter(), true, origin, watches, out);
  // The local gateway needs a remote one, which this token may not see.
  const auto next_hops = watch_mesh_gateways(out.datacenter(), watches);
  const auto* remote =
      next_hops.is_absent()
          ? nullptr
          : require_named(out, next_hops, "the mesh gateways of " + out.datacenter());
  bool is_reachable = true;
  if (remote != nullptr && !remote->meta().filtered()) {
    m::ProxyTarget next_hop;
    add_endpoints(remote->instances(), true, false, next_hop);
    is_reachable = has_healthy_endpoint(next_hop);
    if (next_hop.endpoints().empty())
      set_problem(out, m::reasons::no_mesh_gateway, out.datacenter() + " has no mesh gateway");
  }
  use_gateways_of(origin.datacenter, is_reachable, origin, watches, out);
}

void build_peer_target(const std::string& mode, const upstream_origin& origin,
                       const instance_list* instances, watch_source& watches, m::ProxyTarget& out) {
  // A peer's services are always behind its gateways.
  out.set_mesh_gateway(mode.empty() || mode == "none" ? "remote" : mode);
  out.set_problem(mode_problem(out.mesh_gateway(), origin));
  if (!out.problem().empty())
    return;
  const auto peer = out.peer().peer();
  const auto* trust = require_named(out, watch_peer_trust(peer, watches), "the roots of its peer");
  std::optional<watched<m::ServiceHealth>> health;
  if (instances == nullptr) {
    m::ServiceHealthQuery query;
    query.mutable_selection()->set_service(out.service());
    query.mutable_selection()->set_by(m::ServiceSelection::CONNECT);
    query.mutable_selection()->set_peer(peer);
    health = watches.get<m::ServiceHealth>(std::move(query));
  }
  if (trust == nullptr)
    return;
  if (trust->bundles().empty() || trust->bundles(0).roots().empty())
    return set_problem(
        out, m::reasons::no_peering,
        "no peering " + m::go_quote(peer) + " is established and usable in the mesh");
  *out.mutable_peer() = trust->bundles(0);
  const auto* found = health ? require_named(out, *health, "its instances") : nullptr;
  if (found != nullptr)
    instances = &found->instances();
  if (instances == nullptr)
    return;
  add_imported_instances(*instances, out);
  if (out.endpoints().empty() && found != nullptr && found->meta().filtered())
    set_problem(out, m::error_reason::permission_denied,
                "the token lacks service:read or node:read for its instances");
  else if (out.endpoints().empty())
    set_problem(out, m::reasons::not_exported,
                "the peer does not export it as a mesh service, or has no mesh gateway");
  else if (out.mesh_gateway() == "local")
    use_gateways_of(origin.datacenter, true, origin, watches, out);
}

void build_chain_peer_target(const std::string& mode, const upstream_origin& origin,
                             watch_source& watches, m::ProxyTarget& out) {
  const auto peer = out.peer().peer();
  m::ProxyTarget unreported;  // build_peer_target() reports a failed lookup
  const auto* trust = require_for(unreported, watch_peer_trust(peer, watches), "its peer");
  if (trust == nullptr || !trust->is_ambiguous())
    return build_peer_target(mode, origin, nullptr, watches, out);
  set_problem(out, m::reasons::no_peering,
              "the peer name " + m::go_quote(peer) + " is ambiguous: see `troupe peering read`");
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
      if (parsed && m::folded(parsed->trust_domain) == trust_domain &&
          (!out.peer().datacenter_only() || parsed->datacenter == out.peer().datacenter()))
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
