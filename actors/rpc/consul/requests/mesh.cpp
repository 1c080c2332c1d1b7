// What proxies and gateways read, and the topology.
#include "actors/rpc/consul/requests/mesh.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "actors/config_entry/service_summary.hpp"
#include "actors/mesh/proxy_config/upstream_builder.hpp"
#include "messages/config_entry/gateway_services.pb.h"
#include "messages/error_reason.hpp"
#include "messages/filter/expression.hpp"
#include "messages/mesh/implied_upstreams.pb.h"
#include "messages/mesh/mesh_gateways.pb.h"
#include "messages/mesh/topology.pb.h"
#include "messages/peering/peer_trust.pb.h"
#include "messages/text/ascii.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::actors::consul {

namespace {

using instances_by_service = std::map<std::string, std::vector<m::CheckServiceNode>>;

// Sorted, because Consul's order varies.
std::set<std::string> listed_names(reply services) {
  std::set<std::string> names;
  for (const auto& each : services.items())
    names.insert(m::to_valid_utf8(each["Name"]->bytes));
  return names;
}

// -- sidecars -----------------------------------------------------------------------------

// Consul serves the roots of peers only by gRPC. Without them a proxy refuses their callers.
void read_peer_trust(exchange& with, const m::PeerTrustQuery& request,
                     m::PeerTrustBundles& /*out*/) {
  if (!request.has_exported_service())
    return fail_closed(with, unsupported("cluster peering").detail);
  const auto& service = request.exported_service();
  const auto exports = with.query("Internal.ExportedPeeredServices", object());
  for (const auto& of_peer : exports["Services"].items()) {
    if (listed_names(of_peer).contains(service))
      fail_closed(with, unsupported("cluster peering for the exported service " + service).detail);
  }
}

void add_implied_destinations(exchange& with, const std::set<std::string>& names,
                              m::ImpliedUpstreams& out) {
  const auto global = watch_entry(with, "proxy-defaults", "global");
  const auto& config = global.proxy_defaults().config().fields();
  const auto protocol =
      config.contains("protocol") ? m::folded(config.at("protocol").string_value()) : "tcp";
  for (const auto& name : names) {
    const auto own = watch_entry(with, "service-defaults", name).service_defaults();
    if (!own.has_destination())
      continue;
    auto& row = *out.add_upstreams();
    row.set_name(name);
    *row.mutable_destination() = own.destination();
    row.set_protocol(own.protocol().empty() ? protocol : own.protocol());
  }
}

// As for a Consul client, the servers' default policy applies, and virtual addresses come from the
// instances. The list grants nothing: the destination's proxy decides.
void read_implied_upstreams(exchange& with, const m::ImpliedUpstreamsQuery& /*request*/,
                            m::ImpliedUpstreams& out) {
  const auto list = [&](std::string_view method) {
    return with.watch(method, with.arguments())["Services"];
  };
  with.concurrently([&] {
    for (const auto& name : listed_names(list("Internal.IntentionUpstreams")))
      out.add_upstreams()->set_name(name);
    if (const auto names = listed_names(list("Internal.IntentionUpstreamsDestination"));
        !names.empty())
      add_implied_destinations(with, names, out);
    // Listed so that each reports why it has no endpoints.
    for (const auto& each : list("Internal.PeeredUpstreams").items())
      with.decode(object({{"name", *each["ServiceName"]["Name"]}, {"peer", *each["Peer"]}}),
                  *out.add_upstreams());
  });
}

// -- gateways -----------------------------------------------------------------------------

void read_gateway_links(exchange& with, const m::GatewayServicesQuery& request,
                        m::GatewayServices& out) {
  if (!request.with_summaries())
    return with.query_into("Catalog.GatewayServices", with.arguments(), out, "services=Services");
  // A row for each link and instance. A service may be linked on several ports.
  std::map<std::string, std::set<std::int64_t>> ports;
  instances_by_service instances;
  const auto dump = with.query("Internal.GatewayServiceDump", with.arguments());
  for (const auto& row : dump["Dump"].items()) {
    m::GatewayService link;
    with.decode(*row["GatewayService"], link);
    const auto& name = link.service().name();
    if (ports[name].insert(link.port()).second)
      *out.add_services() = link;
    if (auto& own = instances[name]; ports[name].size() == 1 && !row["Service"]->is_zero())
      with.decode(*row, own.emplace_back());
  }
  for (const auto& [name, own] : instances)
    reads::summarize_service(name, own, *out.add_summaries());
}

void list_mesh_gateways(exchange& with, const m::MeshGatewaysQuery& /*request*/,
                        m::ServiceHealth& out) {
  with.query_into("Internal.ServiceDump",
                  object({{"ServiceKind", "mesh-gateway"}, {"UseServiceKind", true}}), out,
                  "instances=Nodes");
}

void read_mesh_routes(exchange& with, const m::MeshRoutesQuery& /*request*/, m::MeshRoutes& out) {
  std::set<std::string> names;
  std::map<std::string, const value*> resolvers;
  with.concurrently([&] {
    // A gateway that listened would be sent its share of the peers' connections, and drop them.
    for (const auto* method : {"Internal.ExportedPeeredServices", "Internal.PeeredUpstreams"}) {
      if (!with.watch(method, object())["Services"]->is_zero())
        with.fail(unsupported("a mesh gateway with cluster peering"));
    }
    names = listed_names(with.watch("Catalog.ServiceList", object())["Services"]);
    const auto parts =
        with.watch("ConfigEntry.List", object({{"Kind", "service-resolver"}})).items();
    if (parts.empty())
      return with.fail({m::errc::failed, "cannot read the Consul server's config entries"});
    for (const auto& each : parts.back()["Entries"].items())
      resolvers[m::folded(each["Name"]->bytes)] = &*each;
  });
  for (const auto& name : names) {
    auto& row = *out.add_services();
    row.set_name(name);
    if (const auto found = resolvers.find(m::folded(name)); found != resolvers.end())
      with.decode(*found->second, *row.mutable_resolver());
  }
}

// The subsets of one service. For several services, each change would read all of them again.
void read_mesh_endpoints(exchange& with, const m::MeshEndpointsQuery& request,
                         m::MeshEndpoints& out) {
  const auto& targets = request.targets();
  if (targets.empty() || std::ranges::any_of(targets, [&](const auto& each) {
        return each.service() != targets[0].service() || !each.peer().empty();
      }))
    return with.fail(unsupported("a batch of mesh services"));
  const auto health = with.query(
      "Health.ServiceNodes", object({{"ServiceName", targets[0].service()}, {"Connect", true}}));
  std::vector<m::CheckServiceNode> instances;
  for (const auto& each : health["Nodes"]->items)
    with.decode(each, instances.emplace_back());
  for (const auto& target : targets) {
    auto& row = *out.add_targets();
    row.set_id(target.id());
    if (instances.empty() && !health["ResultsFilteredByACLs"]->is_zero())
      row.set_problem("the token lacks service:read or node:read for its instances");
    const auto filter =
        m::filter::expression::compile(target.filter(), *m::CheckServiceNode::descriptor());
    if (!filter) {
      row.set_problem(filter.error().detail);
      continue;
    }
    std::vector<std::reference_wrapper<const m::CheckServiceNode>> subset(instances.begin(),
                                                                          instances.end());
    std::erase_if(subset, [&](const auto& each) { return !filter->matches(each.get()); });
    m::ProxyTarget found;
    proxy_config::add_endpoints(subset, false, target.only_passing(), found);
    row.mutable_endpoints()->Swap(found.mutable_endpoints());
  }
}

// -- topology -----------------------------------------------------------------------------

// `side` is Upstream or Downstream.
void add_neighbors(exchange& with, reply topology, const std::string& side,
                   google::protobuf::RepeatedPtrField<m::ServiceNeighbor>& out) {
  instances_by_service instances;
  for (const auto& row : topology[side + "s"].items()) {
    const auto service = row["Service"];
    const auto name = service.optional("Kind")->bytes == "connect-proxy"
                          ? service["Proxy"]["DestinationServiceName"]
                          : service["Service"];
    with.decode(*row, instances[name->bytes].emplace_back());
  }
  const auto& sources = *topology[side + "Sources"];
  for (std::size_t i = 0; i < sources.keys.size(); ++i) {
    if (sources.items[i].bytes == "routing-config")
      instances.try_emplace(sources.keys[i]);
  }
  for (const auto& [name, own] : instances) {
    auto& neighbor = *out.Add();
    neighbor.set_datacenter(with.datacenter());
    reads::summarize_service(m::to_valid_utf8(name), own, neighbor);
    neighbor.set_source(m::to_valid_utf8(sources[name].bytes));
    with.decode(*topology[side + "Decisions"].optional(name), *neighbor.mutable_intention());
  }
}

void read_service_topology(exchange& with, const m::ServiceTopologyQuery& request,
                           m::ServiceTopology& out) {
  auto arguments = with.arguments();
  set(arguments, "ServiceKind", request.is_ingress() ? "ingress-gateway" : "");
  const auto found = with.query("Internal.ServiceTopology", std::move(arguments));
  const auto topology = found["ServiceTopology"];
  with.decode(object({{"protocol", *topology["MetricsProtocol"]},
                      {"transparent_proxy", *topology["TransparentProxy"]},
                      {"filtered", *found["FilteredByACLs"]}}),
              out);
  add_neighbors(with, topology, "Upstream", *out.mutable_upstreams());
  add_neighbors(with, topology, "Downstream", *out.mutable_downstreams());
  const auto& own = request.viewpoint();
  for (const auto* side : {"UpstreamDecisions", "DownstreamDecisions"}) {
    for (const auto& each : topology[side].items()) {
      if (own.has_default_allow() && own.default_allow() == each["DefaultAllow"]->is_zero())
        with.fail(unsupported("the topology with this agent's default_intention_policy"));
    }
  }
}

}  // namespace

void fail_closed(exchange& with, std::string why) {
  with.fail({m::errc::forbidden, std::move(why), m::error_reason::servers_not_upgraded});
}

void decode_rules(exchange& with, const value& from, Message& into) {
  if (!with.is_ok())
    return;
  with.decode_strictly(from, into);
  if (auto why = with.recover(m::errc::failed))
    fail_closed(with, std::move(why->detail));
}

void add_mesh_rows(request_table& table) {
  add_config_entry_rows(table);
  add_intention_rows(table);
  table.coded("peer exported_service", read_peer_trust);
  table.coded("service=ServiceName default_allow", read_implied_upstreams);
  table.coded("gateway=ServiceName with_summaries", read_gateway_links);
  table.coded("", list_mesh_gateways);
  table.coded("datacenter", read_mesh_routes);
  table.coded("targets takes_chunks", read_mesh_endpoints);
  table.coded("service=ServiceName is_ingress viewpoint", read_service_topology);
  table.refuse("the topology of all services", "TopologyQuery");
  table.refuse("manual virtual IPs", "AssignVirtualIps");
  table.refuse("traffic statistics",
               "TrafficReport TrafficQuery IntentionImpactQuery ObservedPairsQuery "
               "ConnectionsObserved ObservedConnectionsClear");
}

}  // namespace troupe::actors::consul
