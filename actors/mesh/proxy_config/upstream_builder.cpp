#include "actors/mesh/proxy_config/upstream_builder.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <tuple>
#include <utility>

#include "actors/authorization/spiffe_id.hpp"
#include "actors/mesh/proxy_config/connect_timeout.hpp"
#include "actors/mesh/proxy_config/missing_input.hpp"
#include "actors/mesh/proxy_config/remote_targets.hpp"
#include "messages/catalog/locality.hpp"
#include "messages/mesh/default_splits.hpp"
#include "messages/mesh/proxyless.hpp"
#include "messages/mesh/service_spelling.hpp"
#include "messages/mesh/unknown_parts.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::proxy_config {

namespace {

constexpr std::int64_t ns_per_ms = 1'000'000;
constexpr std::int64_t chainless_connect_timeout = 5'000 * ns_per_ms;
constexpr double connect_timeout_ms_max = 24.0 * 3600 * 1000;

const google::protobuf::Value* upstream_setting(const m::Upstream& upstream, const char* key) {
  const auto& fields = upstream.config().fields();
  const auto found = fields.find(key);
  return found == fields.end() ? nullptr : &found->second;
}

// 0: it sets none. Consul takes a number in quotes too.
std::int64_t connect_timeout_of(const m::Upstream& upstream) {
  const auto* value = upstream_setting(upstream, "connect_timeout_ms");
  if (value == nullptr)
    return 0;
  const double ms = value->has_string_value() ? std::strtod(value->string_value().c_str(), nullptr)
                                              : value->number_value();
  return ms > 0 ? static_cast<std::int64_t>(std::min(ms, connect_timeout_ms_max)) * ns_per_ms : 0;
}

std::string upstream_name(const m::Upstream& upstream) {
  auto name = upstream.destination_name();
  if (upstream.destination_type() == "prepared_query")
    name = "prepared_query:" + name;
  if (!upstream.destination_peer().empty())
    return name + "?peer=" + upstream.destination_peer();
  return upstream.datacenter().empty() ? name : name + "?dc=" + upstream.datacenter();
}

// An instance in another datacenter is dialled at its WAN address, if it has one.
void set_endpoint_address(const m::CheckServiceNode& instance, bool is_remote,
                          m::ProxyEndpoint& out) {
  const auto& service = instance.service();
  out.set_address(service.address());
  out.set_port(service.port());
  if (const auto wan = service.tagged_addresses().find("wan");
      is_remote && wan != service.tagged_addresses().end()) {
    out.set_address(wan->second.address());
    if (wan->second.port() != 0)
      out.set_port(wan->second.port());
  }
  if (!out.address().empty())
    return;
  const auto& of_node = instance.node().tagged_addresses();
  const auto wan = of_node.find("wan");
  out.set_address(is_remote && wan != of_node.end() ? wan->second : instance.node().address());
}

void set_endpoint_health(const m::CheckServiceNode& instance, bool only_passing,
                         m::ProxyEndpoint& out) {
  const auto has_check = [&](std::string_view status) {
    return std::ranges::any_of(instance.checks(),
                               [&](const auto& check) { return check.status() == status; });
  };
  const bool warns = has_check("warning");
  const auto& weights = instance.service().weights();
  int weight = 1;
  if (weights.passing() > 0)
    weight = warns ? weights.warning() : weights.passing();
  out.set_weight(std::max(weight, 1));
  out.set_healthy(weight > 0 && !has_check("critical") && !(warns && only_passing));
}

// The name in the certificate that the instance presents for `wanted`.
std::string served_spelling(const m::NodeService& instance, const std::string& wanted) {
  if (instance.kind() == "connect-proxy")
    return instance.proxy().destination_service_name();
  if (instance.connect().native())
    return instance.service();
  const std::string linked = "consul-virtual:";  // a terminating gateway's tag for each service
  const auto wanted_tag = linked + m::folded(wanted);
  for (const auto& [tag, address] : instance.tagged_addresses()) {
    if (m::folded(tag) == wanted_tag)
      return tag.substr(linked.size());
  }
  return wanted;
}

void add_nearest_endpoints(const google::protobuf::RepeatedPtrField<m::CheckServiceNode>& instances,
                           const upstream_origin& origin, bool only_passing, m::ProxyTarget& out) {
  m::proximity_counts healthy;
  m::proximity_counts registered;
  std::vector<m::proximity> proximities;
  for (const auto& instance : instances) {
    auto endpoint = endpoint_of(instance, out.datacenter() != origin.datacenter, only_passing);
    if (endpoint.port() <= 0)
      continue;
    registered.add(proximities.emplace_back(m::proximity_of(instance, origin.locality)));
    if (endpoint.healthy())
      healthy.add(proximities.back());
    *out.add_endpoints() = std::move(endpoint);
  }
  const auto radius = m::preferred_radius(healthy, registered);
  for (auto each = proximities.begin(); auto& endpoint : *out.mutable_endpoints())
    endpoint.set_standby(*each++ > radius);
  sort_endpoints(out);
}

void add_mesh_endpoints(const google::protobuf::RepeatedPtrField<m::CheckServiceNode>& instances,
                        const upstream_origin& origin, bool only_passing, m::ProxyTarget& out) {
  if (out.prefers_locality())
    add_nearest_endpoints(instances, origin, only_passing, out);
  else
    add_endpoints(instances, out.datacenter() != origin.datacenter, only_passing, out);
  const auto spelling = [&out](const auto& each) {
    return served_spelling(each.service(), out.service());
  };
  if (!instances.empty() &&
      std::ranges::find(instances, out.service(), spelling) == instances.end()) {
    out.set_problem(m::spelling_mismatch(out.service(), spelling(instances[0])));
    out.set_problem_reason(m::spelling_reason);
  }
}

bool uses_gateways(const std::string& mode, const m::ProxyTarget& target,
                   const upstream_origin& origin) {
  return target.datacenter() != origin.datacenter && !mode.empty() && mode != "none";
}

const std::string& gateway_mode_of(const m::Upstream& definition, const upstream_origin& origin) {
  const auto& own = definition.mesh_gateway().mode();
  return own.empty() ? origin.gateway_mode : own;
}

void build_target(const m::ChainTarget& target, const upstream_origin& origin,
                  watch_source& watches, m::ProxyTarget& out) {
  const auto& mode = target.mesh_gateway().mode();
  out.set_service(target.service());
  out.set_datacenter(target.datacenter());
  out.set_sni(target.sni());
  out.set_external(target.external());
  out.set_connect_timeout(target.connect_timeout());
  if (!target.peer().empty()) {
    out.mutable_peer()->set_peer(target.peer());
    return build_chain_peer_target(mode, origin, watches, out);
  }
  out.set_spiffe_id(format_service_spiffe_id(origin.trust_domain, out.datacenter(), out.service()));
  out.set_prefers_locality(target.prioritize_by_locality().mode() == "failover" &&
                           m::is_located(origin.locality) && !uses_gateways(mode, out, origin));
  if (out.prefers_locality())
    shorten_connect_timeout(zoned_connect_timeout, origin.datacenter, out);
  const auto instances = mesh_instances(target, watches);
  const auto* health = require_for(out, instances, "its instances");
  if (health != nullptr)
    add_mesh_endpoints(health->instances(), origin, target.subset().only_passing(), out);
  if (uses_gateways(mode, out, origin))
    route_through_gateways(mode, origin, watches, out);
  // The instances' problem outranks the gateways'.
  if (health == nullptr)
    require_for(out, instances, "its instances");
  else if (health->instances().empty() && health->meta().filtered())
    set_problem(out, m::error_reason::permission_denied,
                "the token lacks service:read or node:read for its instances");
}

// Its only target is `id`.
m::ProxyTarget& add_only_target(const std::string& id, m::ProxyUpstream& out) {
  auto& split = *out.add_splits();
  split.set_weight(100);
  split.add_targets(id);
  auto& target = (*out.mutable_targets())[id];
  const auto timeout = connect_timeout_of(out.definition());
  target.set_connect_timeout(timeout > 0 ? timeout : chainless_connect_timeout);
  return target;
}

// Local config entries of that name are about another service, so it has no chain.
void build_peer_upstream(const upstream_origin& origin, watch_source& watches,
                         m::ProxyUpstream& out) {
  const auto& definition = out.definition();
  auto& target = add_only_target(
      definition.destination_name() + ".default.default.external." + definition.destination_peer(),
      out);
  target.set_service(definition.destination_name());
  target.mutable_peer()->set_peer(definition.destination_peer());
  build_peer_target(gateway_mode_of(definition, origin), origin, nullptr, watches, target);
  out.set_protocol(target.protocol());
}

void build_chain_upstream(const upstream_origin& origin, watch_source& watches,
                          m::ProxyUpstream& out) {
  const auto& definition = out.definition();
  m::DiscoveryChainQuery query;
  query.set_service(definition.destination_name());
  query.set_datacenter(definition.datacenter().empty() ? origin.datacenter
                                                       : definition.datacenter());
  auto& overrides = *query.mutable_overrides();
  overrides.mutable_override_mesh_gateway()->set_mode(gateway_mode_of(definition, origin));
  overrides.set_override_connect_timeout(connect_timeout_of(definition));
  if (const auto* protocol = upstream_setting(definition, "protocol"))
    overrides.set_override_protocol(protocol->string_value());
  const auto* compiled =
      require_for(out, watches.get<m::DiscoveryChains>(std::move(query)), "its discovery chain");
  if (compiled == nullptr)
    return;
  out.set_problem(compiled->refused());
  if (!compiled->has_chain())
    return;
  const auto& chain = *out.mutable_chain() = compiled->chain();
  m::add_default_splits(chain, out);
  for (const auto& [id, target] : chain.targets())
    build_target(target, origin, watches, (*out.mutable_targets())[id]);
}

void build_query_upstream(const upstream_origin& origin, watch_source& watches,
                          m::ProxyUpstream& out) {
  const auto& definition = out.definition();
  m::PreparedQueryExecute query;
  query.mutable_context()->set_datacenter(definition.datacenter());
  query.mutable_options()->set_consistency(m::STALE);
  query.set_id_or_name(definition.destination_name());
  query.set_connect(true);
  query.set_agent_node(origin.node);
  const auto* found =
      require_for(out, watches.get<m::PreparedQueryResult>(std::move(query)), "its prepared query");
  if (found == nullptr)
    return;
  out.set_problem(found->known() ? found->refused() : "no such prepared query");
  if (found->meta().has_gaps())
    out.set_problem("its prepared query has Datacenters, but an upstream has only one");
  if (!out.problem().empty())
    return;
  auto& target = add_only_target(out.name(), out);
  target.set_service(found->service());
  if (found->meta().failover_failed()) {
    target.set_datacenter(origin.datacenter);
    target.set_unknown(true);
    return target.set_problem("it has no local instance, and a failover target is unreachable");
  }
  if (!found->peer().empty()) {
    target.mutable_peer()->set_peer(found->peer());
    return build_peer_target(gateway_mode_of(definition, origin), origin, &found->instances(),
                             watches, target);
  }
  target.set_datacenter(found->datacenter().empty() ? origin.datacenter : found->datacenter());
  target.set_sni(found->service() + ".default." + target.datacenter() + ".internal." +
                 origin.trust_domain);
  target.set_spiffe_id(
      format_service_spiffe_id(origin.trust_domain, target.datacenter(), target.service()));
  add_mesh_endpoints(found->instances(), origin, false, target);
  // A gateway ignores the query's tags, so the proxy's mode is not inherited.
  const auto& mode = definition.mesh_gateway().mode();
  if (uses_gateways(mode, target, origin))
    route_through_gateways(mode, origin, watches, target);
}

// Then its lookups go to another datacenter, which may be unreachable.
bool is_remote_target(const m::ProxyTarget& target, const std::string& datacenter) {
  return !target.has_peer() && target.datacenter() != datacenter;
}

}  // namespace

void build_upstream(const m::Upstream& definition, const upstream_origin& origin,
                    watch_source& watches, m::ProxyUpstream& out) {
  out.set_name(upstream_name(definition));
  *out.mutable_definition() = definition;
  const bool is_query = definition.destination_type() == "prepared_query";
  const bool is_imported = !definition.destination_peer().empty();
  if (is_query && is_imported)
    out.set_problem("a prepared query takes no DestinationPeer; name the peer in its Failover");
  else if (is_query)
    build_query_upstream(origin, watches, out);
  else if (is_imported)
    build_peer_upstream(origin, watches, out);
  else
    build_chain_upstream(origin, watches, out);
  // A peer's data also names the cluster and the protocol.
  for (const auto& [id, target] : out.targets()) {
    if (target.has_peer() && target.unknown())
      out.set_unknown(true);
  }
}

bool is_awaited(const m::ProxyUpstream& upstream, const std::string& datacenter) {
  return upstream.pending() || std::ranges::any_of(upstream.targets(), [&](const auto& each) {
           const auto is_first = [&each](const m::ProxySplit& split) {
             return split.targets(0) == each.first;
           };
           return each.second.pending() && (!is_remote_target(each.second, datacenter) ||
                                            std::ranges::any_of(upstream.splits(), is_first));
         });
}

// An unreachable datacenter must not freeze the other targets, so it delays only until its lookup
// fails, and never as a failover target.
bool can_replace(const m::ProxyUpstream& before, const m::ProxyUpstream& next,
                 const std::string& datacenter) {
  const auto delays = [&](const auto& each) {
    const auto& target = each.second;
    if (!target.unknown() || before.targets().contains(each.first))
      return false;
    const auto resolves_to_it = [&each](const auto& node) {
      return node.second.resolver().target() == each.first;
    };
    const auto reason = m::reason_named(target.problem_reason());
    const bool is_due = target.pending() || reason == m::error_reason::rate_limited ||
                        reason == m::error_reason::overloaded;
    return !is_remote_target(target, datacenter) ||
           (is_due && std::ranges::any_of(next.chain().nodes(), resolves_to_it));
  };
  return !next.unknown() && std::ranges::none_of(next.targets(), delays);
}

void carry_over(const m::ProxyUpstream& before, const std::string& datacenter,
                m::ProxyUpstream& next) {
  // A peer's instances name the protocol. Without them the listener stays as it is.
  if (next.protocol().empty())
    next.set_protocol(before.protocol());
  // A prepared query that fails over is known to have no local instances, so those are not kept.
  if (const auto& id = next.name();
      !next.has_chain() && before.targets().contains(id) && next.targets().contains(id)) {
    const auto& old = before.targets().at(id);
    if (!old.unknown() && old.datacenter() == datacenter)
      next.mutable_targets()->at(id).set_unknown(false);
  }
  if (before.unknown() || can_replace(before, next, datacenter))
    m::keep_last_known(before, next);
  else
    m::revert_part(before, next);
}

watched<m::ServiceHealth> mesh_instances(const m::ChainTarget& target, watch_source& watches) {
  m::ServiceHealthQuery query;
  query.mutable_context()->set_datacenter(target.datacenter());
  query.mutable_options()->set_filter(target.subset().filter());
  query.mutable_selection()->set_service(target.service());
  query.mutable_selection()->set_by(m::ServiceSelection::CONNECT);
  return watches.get<m::ServiceHealth>(std::move(query));
}

m::ProxyEndpoint endpoint_of(const m::CheckServiceNode& instance, bool is_remote,
                             bool only_passing) {
  m::ProxyEndpoint endpoint;
  set_endpoint_address(instance, is_remote, endpoint);
  set_endpoint_health(instance, only_passing, endpoint);
  return endpoint;
}

void sort_endpoints(m::ProxyTarget& target) {
  auto& endpoints = *target.mutable_endpoints();
  std::stable_sort(endpoints.pointer_begin(), endpoints.pointer_end(),
                   [](const m::ProxyEndpoint* one, const m::ProxyEndpoint* other) {
                     return std::forward_as_tuple(one->address(), one->port()) <
                            std::forward_as_tuple(other->address(), other->port());
                   });
}

upstream_origin origin_of(const agent_facts& agent, const m::ProxyConfig& config) {
  const auto& proxy = config.service();
  // A record from the catalog names its node, and has that node's locality already.
  const bool has_own = m::is_located(proxy.locality()) || !proxy.node().empty();
  return {agent.datacenter,       agent.node,
          config.trust_domain(),  proxy.proxy().mesh_gateway().mode(),
          m::is_proxyless(proxy), has_own ? proxy.locality() : agent.locality};
}

upstream_list::upstream_list(const agent_facts& agent, const m::ProxyConfig* previous,
                             watch_source& watches, m::ProxyConfig& config)
    : agent_(agent), watches_(watches), config_(config) {
  if (previous == nullptr)
    return;
  for (const auto& upstream : previous->upstreams())
    before_.emplace(upstream.name(), &upstream);
}

m::ProxyUpstream& upstream_list::add(const m::Upstream& definition) {
  auto& upstream = *config_.add_upstreams();
  build_upstream(definition, origin_of(agent_, config_), watches_, upstream);
  is_complete_ = is_complete_ && !is_awaited(upstream, agent_.datacenter);
  if (const auto kept = before_.find(upstream.name()); kept != before_.end())
    carry_over(*kept->second, agent_.datacenter, upstream);
  return upstream;
}

}  // namespace troupe::actors::proxy_config
