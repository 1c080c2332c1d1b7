// The catalog, health and coordinates.
#include <algorithm>

#include "actors/rpc/consul/exchange.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/coordinate.pb.h"
#include "messages/proposal.pb.h"
#include "messages/text/utf8.hpp"

namespace troupe::actors::consul {

namespace {

value selection_arguments(const m::ServiceSelection& from) {
  return object({{"ServiceName", from.service()},
                 {"ServiceTags", array(from.tags())},
                 {"TagFilter", !from.tags().empty()},
                 {"Connect", from.by() == m::ServiceSelection::CONNECT},
                 {"Ingress", from.by() == m::ServiceSelection::INGRESS},
                 {"PeerName", from.peer()}});
}

void list_services(exchange& with, const m::ServicesQuery& request, m::Services& out) {
  if (!request.at_address().empty()) {
    m::ServiceNodes found;
    with.query_into("Catalog.ServiceNodes", with.arguments(), found, "nodes=ServiceNodes");
    for (const auto& instance : found.nodes())
      (*out.mutable_services())[instance.service_name()];
    return;
  }
  const auto& services = *with.query("Catalog.ListServices", object())["Services"];
  for (std::size_t i = 0; i < services.keys.size(); ++i) {
    auto& tags = (*out.mutable_services())[m::to_valid_utf8(services.keys[i])];
    with.decode(object({{"tags", services.items[i]}}), tags);
    std::sort(tags.mutable_tags()->begin(), tags.mutable_tags()->end());
  }
}

void list_instances(exchange& with, const m::ServiceNodesQuery& request, m::ServiceNodes& out) {
  with.query_into("Catalog.ServiceNodes", selection_arguments(request.selection()), out,
                  "nodes=ServiceNodes");
}

void read_health(exchange& with, const m::ServiceHealthQuery& request, m::ServiceHealth& out) {
  auto arguments = selection_arguments(request.selection());
  if (request.only_virtual_ip()) {
    set(arguments, "PeerName",
        request.options().peer().empty() ? request.selection().peer() : request.options().peer());
    with.limit_wait(std::chrono::seconds{30});
    out.set_virtual_ip(with.read("Catalog.VirtualIPForService", std::move(arguments))->bytes);
    return;
  }
  with.query_into("Health.ServiceNodes", std::move(arguments), out, "instances=Nodes");
  if (!request.only_passing())
    return;
  auto& all = *out.mutable_instances();
  const auto fails = [](const m::CheckServiceNode& instance) {
    return std::ranges::any_of(instance.checks(),
                               [](const auto& check) { return check.status() != "passing"; });
  };
  all.erase(std::remove_if(all.begin(), all.end(), fails), all.end());
}

void list_datacenters(exchange& with, const m::DatacentersQuery& /*request*/, m::Datacenters& out) {
  with.decode(object({{"names", *with.query("Catalog.ListDatacenters", object())}}), out);
}

void register_node(exchange& with, const m::RegisterRequest& /*command*/, m::CommandResult& out) {
  with.write("Catalog.Register", with.arguments());
  out.set_done(true);
}

void deregister_node(exchange& with, const m::DeregisterRequest& /*command*/,
                     m::CommandResult& out) {
  with.write("Catalog.Deregister", with.arguments());
  out.set_done(true);
}

void update_coordinate(exchange& with, const m::UpdateCoordinate& request, m::Done& /*out*/) {
  auto arguments = with.encode(request.entry());
  set(arguments, "Coord", with.encode(request.entry().coord()));  // nil would crash the server
  with.write("Coordinate.Update", std::move(arguments));
}

void map_datacenters(exchange& with, const m::DatacenterMapsQuery& /*request*/,
                     m::DatacenterMaps& out) {
  with.decode(object({{"maps", *with.read("Coordinate.ListDatacenters", object())}}), out);
}

}  // namespace

// Fields without an argument or code are hints, which troupe's older servers ignore too.
void add_catalog_rows(request_table& table) {
  table.query<m::NodesQuery>("at_address", "Catalog.ListNodes", "nodes=Nodes");
  table.query<m::NodeServicesQuery>("node=Node", "Catalog.NodeServiceList",
                                    "node=NodeServices.Node services=NodeServices.Services");
  table.query<m::NodeChecksQuery>("node=Node known_checks", "Health.NodeChecks",
                                  "checks=HealthChecks");
  table.query<m::ServiceChecksQuery>("service=ServiceName peer=PeerName", "Health.ServiceChecks",
                                     "checks=HealthChecks");
  table.query<m::ChecksInStateQuery>("state=State", "Health.ChecksInState", "checks=HealthChecks");
  table.coded("as_text at_address=ServiceAddress", list_services);
  table.coded("selection", list_instances);
  table.coded(
      "selection only_passing only_virtual_ip or_elsewhere needs_service_read with_locality_mode",
      read_health);
  table.coded("", list_datacenters);
  table.coded(
      "datacenter id=ID node=Node address=Address tagged_addresses=TaggedAddresses "
      "node_meta=NodeMeta service=Service check=Check checks=Checks "
      "skip_node_update=SkipNodeUpdate locality=Locality tag_fence",
      register_node);
  table.coded("datacenter node=Node service_id=ServiceID check_id=CheckID address",
              deregister_node);
  table.refuse("a batch of registrations", "Registrations");  // the agent then sends each alone

  table.query<m::CoordinatesQuery>("", "Coordinate.ListNodes", "coordinates=Coordinates");
  table.query<m::NodeCoordinatesQuery>("node=Node", "Coordinate.Node", "coordinates=Coordinates");
  table.coded("entry", update_coordinate);
  table.coded("", map_datacenters);
}

}  // namespace troupe::actors::consul
