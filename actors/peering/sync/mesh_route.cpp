#include "actors/peering/sync/mesh_route.hpp"

#include <algorithm>

#include "messages/config_entry/discovery_chain.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/config_entry/tables.hpp"

namespace troupe::actors::peering {

namespace {

// Adds the groups that serve it. True if it has mesh instances or a terminating gateway.
bool add_serving_groups(const storage::transaction& txn, const mesh_index& mesh,
                        const std::string& service, mesh_route& route) {
  const mesh_group own{false, messages::folded(service)};
  route.groups.insert(own);
  messages::ServiceSelection selection;
  selection.set_service(service);
  selection.set_by(messages::ServiceSelection::CONNECT);
  const auto gateways = storage::gateways_of(txn, selection);
  for (const auto& name : gateways.names)
    route.groups.insert({true, messages::folded(name)});
  if (gateways.has_wildcard)
    route.plain_services.insert(own.name);
  return mesh.has_instances(own) || !gateways.names.empty();
}

}  // namespace

mesh_route find_mesh_route(const storage::transaction& txn, const mesh_index& mesh,
                           const std::string& service, const std::string& datacenter) {
  using storage::config_entry_table;
  messages::DiscoveryChainQuery query;
  query.set_service(service);
  query.set_datacenter(datacenter);
  // Gateways do not terminate TLS, so they cannot apply routers.
  const auto chain = messages::config_entries::compile_chain(
      query, {}, [&](std::string_view kind, const std::string& name) {
        return kind == "service-router"
                   ? std::nullopt
                   : txn.get<config_entry_table>(config_entry_table::key(kind, name));
      });
  if (!chain)
    return {};
  mesh_route route;
  route.protocol =
      messages::config_entries::is_http_like(chain->protocol()) ? chain->protocol() : "tcp";
  for (const auto& [id, target] : chain->targets()) {
    if (messages::folded(target.service()) == "consul")
      return {};
    if (target.peer().empty() && target.datacenter() == datacenter && !target.external())
      route.targets.insert(target.service());
  }
  for (const auto* kind : {"service-router", "service-splitter", "service-resolver"})
    route.is_in_mesh |= txn.contains<config_entry_table>(config_entry_table::key(kind, service));
  // Without such an entry the service is its own and only target.
  for (const auto& target : route.targets)
    route.is_in_mesh |= add_serving_groups(txn, mesh, target, route);
  route.is_healthy = std::ranges::any_of(
      route.groups, [&](const mesh_group& group) { return mesh.has_healthy_instances(group); });
  return route;
}

}  // namespace troupe::actors::peering
