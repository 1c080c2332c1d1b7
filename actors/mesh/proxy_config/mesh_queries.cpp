#include "actors/mesh/proxy_config/mesh_queries.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/row_selection.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/mesh/proxy_config/endpoint_chunks.hpp"
#include "actors/mesh/proxy_config/implied_upstreams_query.hpp"
#include "actors/mesh/proxy_config/mesh_exports.hpp"
#include "actors/mesh/proxy_config/remote_targets.hpp"
#include "messages/peering/mesh_trust.hpp"
#include "storage/ca/read_authority.hpp"
#include "storage/ca/tables.hpp"
#include "storage/catalog/catalog_sources.hpp"
#include "storage/catalog/mesh_gateways.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/catalog/read_overview.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/peering/imported_catalog.hpp"
#include "storage/peering/read_peering.hpp"
#include "storage/peering/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

namespace {

using messages::filter::expression;
using storage::read_transaction;

// -- routes

// Adds the targets to `services`, so that one without instances has a cluster too.
void add_export(const std::vector<export_split>& splits, service_names& services,
                m::RoutedExport& out) {
  for (const auto& split : splits) {
    auto& added = *out.add_splits();
    added.set_weight(split.weight);
    for (const auto& target : split.targets) {
      added.add_targets(m::folded(target.name()));
      services.try_emplace(m::folded(target.service()), target.service());
    }
  }
}

void add_exports(const read_transaction& txn, const std::string& datacenter, mesh_exports& exports,
                 service_names& services, m::MeshRoutes& out) {
  m::CaRoots roots;
  storage::read_ca_roots(txn, roots);
  for (auto& name : exports.server_names(roots.trust_domain()))
    out.add_exported_snis(std::move(name));
  auto candidates = services;
  add_chain_names(txn, candidates);
  for (const auto& [key, name] : candidates) {
    const auto peers = exports.peers_of(name);
    if (peers.empty())
      continue;
    auto& row = *out.add_exports();
    row.set_service(name);
    row.mutable_peers()->Assign(peers.begin(), peers.end());
    add_export(exports.splits_of(name, datacenter, roots.trust_domain()), services, row);
  }
}

void add_imports(const read_transaction& txn, const m::Peering& peering, acl_view view,
                 m::MeshRoutes& out) {
  view.use_import_rules();
  auto& row = *out.add_imports();
  row.set_peer(peering.name());
  row.set_trust_domain(peering.peer().trust_domain());
  for (auto& name : storage::read_imported_names(txn, peering.id())) {
    if (view.shows(resource::service, name))
      row.add_services(std::move(name));
  }
}

// -- endpoints

m::ServiceSelection mesh_selection(const m::MeshTargetSelector& target) {
  m::ServiceSelection selection;
  selection.set_service(target.service());
  selection.set_peer(target.peer());
  selection.set_by(m::ServiceSelection::CONNECT);
  return selection;
}

void read_instances(const read_transaction& txn, const m::ServiceSelection& selection,
                    row_selection<m::CheckServiceNode>& rows, m::ServiceHealth& out) {
  const auto read = [&](bool /*whole*/) { storage::read_service_health(txn, selection, out); };
  if (!selection.peer().empty())
    storage::imported_catalog(txn, selection.peer())
        .for_each(selection, [&out](m::CheckServiceNode& row) { out.add_instances()->Swap(&row); });
  else if (storage::instance_source::covers(txn, selection))
    rows.load(storage::instance_source(selection, true), read);
  else
    read(true);
}

void read_target(const read_transaction& txn, const m::MeshTargetSelector& target,
                 const list_sharing& sharing, acl_view view, m::MeshTargetEndpoints& out) {
  out.set_id(target.id());
  out.set_is_imported(!target.peer().empty());
  m::ServiceHealth health;
  row_selection rows(txn, sharing, *health.mutable_instances());
  read_instances(txn, mesh_selection(target), rows, health);
  if (out.is_imported())
    view.use_import_rules();
  const bool may_read = view.shows(resource::service, target.service());
  std::size_t shown = 0;
  std::size_t hidden = 0;
  rows.keep_if([&](const m::CheckServiceNode& row) {
    const bool is_shown = may_read && view.shows(row);
    ++(is_shown ? shown : hidden);
    return is_shown;
  });
  if (hidden > 0 && shown == 0)
    out.set_problem("the token lacks service:read or node:read for its instances");
  if (!target.filter().empty()) {
    const auto filter = expression::compile(target.filter(), *m::CheckServiceNode::descriptor());
    if (!filter)
      return out.set_problem(filter.error().detail);
    txn.spend(filter->cost() * shown);
    rows.keep_if([&](const m::CheckServiceNode& row) { return filter->matches(row); });
  }
  m::ProxyTarget found;
  if (out.is_imported()) {
    found.mutable_peer()->set_trust_domain(target.peer_trust_domain());
    proxy_config::add_imported_instances(health.instances(), found);
    out.set_imported_sni(found.sni());
  } else {
    rows.visit([&](const auto& all) {
      proxy_config::add_endpoints(all, false, target.only_passing(), found);
    });
  }
  out.mutable_endpoints()->Swap(found.mutable_endpoints());
}

// -- trust

void add_bundle(const read_transaction& txn, const m::Peering& peering, m::PeerTrustBundles& out) {
  // A datacenter that joins a federation changes its trust domain, perhaps to one that a peer has
  // claimed.
  const auto own = storage::signing_root(txn);
  if (own && m::folded(own->cluster_id() + ".consul") == m::folded(peering.peer().trust_domain()))
    return;
  auto& bundle = *out.add_bundles();
  bundle.set_peer(peering.name());
  bundle.set_trust_domain(peering.peer().trust_domain());
  bundle.set_datacenter(peering.peer().datacenter());
  bundle.set_datacenter_only(peering.datacenter_only());
  *bundle.mutable_roots() = peering.peer().roots();
}

// As in Consul, a service that an exported one splits or redirects to counts as exported.
void add_bundles_of(const read_transaction& txn, const std::string& service,
                    m::PeerTrustBundles& out) {
  mesh_exports exports(txn);
  if (exports.is_empty())
    return;
  const auto datacenter = storage::own_datacenter(txn);
  auto peers = exports.peers_of(service);
  for (const auto& source : exports.sources_of(service)) {
    const auto consumers = exports.peers_of(source);
    if (consumers.empty())
      continue;
    std::map<std::string, std::string> subsets;  // the first of each service
    for (const auto& split : exports.splits_of(source, datacenter, {})) {
      for (const auto& target : split.targets)
        subsets.try_emplace(m::folded(target.service()), target.service_subset());
    }
    const auto own = subsets.find(m::folded(service));
    if (own == subsets.end())
      continue;
    for (const auto& peer : consumers) {
      peers.insert(peer);
      auto& name = *out.add_exported_as();
      name.set_service(source);
      name.set_peer(peer);
      name.set_subset(own->second);
    }
  }
  for (const auto& peer : peers)
    add_bundle(txn, exports.peerings().at(peer), out);
}

}  // namespace

std::uint64_t query<m::MeshGatewaysQuery>::run(const read_transaction& txn,
                                               const m::MeshGatewaysQuery& /*request*/,
                                               const expression& /*filter*/,
                                               m::ServiceHealth& out) {
  return storage::read_mesh_gateways(txn, out);
}

watch_interest query<m::MeshGatewaysQuery>::interest(const read_transaction& /*txn*/,
                                                     const m::MeshGatewaysQuery& /*request*/) {
  return {.topics = {storage::mesh_gateways_changed}, .prefixes = {}};
}

std::uint64_t query<m::MeshGatewaysQuery>::version(const read_transaction& txn,
                                                   const m::MeshGatewaysQuery& /*request*/) {
  return storage::mesh_gateways_index(txn);
}

std::uint64_t query<m::MeshRoutesQuery>::run(const read_transaction& txn,
                                             const m::MeshRoutesQuery& request,
                                             const expression& /*filter*/, acl_view& view,
                                             m::MeshRoutes& out) {
  service_names services;
  add_served_names(txn, services);
  out.set_lists_exported_snis(true);
  mesh_exports exports(txn);
  if (!exports.is_empty() && view.may_read(resource::mesh, {}))
    add_exports(txn, request.datacenter(), exports, services, out);
  else
    out.set_hides_exports(!exports.is_empty());
  keep_if(*out.mutable_exports(),
          [&](const auto& row) { return view.shows(resource::service, row.service()); });
  for (const auto& [key, name] : services) {
    if (!view.shows(resource::service, name))
      continue;
    auto& row = *out.add_services();
    row.set_name(name);
    if (auto entry = txn.get<storage::config_entry_table>(
            storage::config_entry_table::key("service-resolver", name)))
      row.mutable_resolver()->Swap(entry->mutable_service_resolver());
  }
  for (const auto& [name, peering] : exports.peerings())
    add_imports(txn, peering, view, out);
  return version(txn, request);
}

watch_interest query<m::MeshRoutesQuery>::interest(const read_transaction& /*txn*/,
                                                   const m::MeshRoutesQuery& /*request*/) {
  // The last also tells when a peering is established or ends.
  return {.topics = {storage::topics::services, storage::topics::config_entries,
                     storage::topics::ca_roots, storage::topics::imported_names},
          .prefixes = {}};
}

std::uint64_t query<m::MeshRoutesQuery>::version(const read_transaction& txn,
                                                 const m::MeshRoutesQuery& /*request*/) {
  m::CaRoots roots;
  return std::max({storage::largest_index(
                       txn, {storage::index_names::services, storage::index_names::config_entries,
                             storage::index_names::imported_names}),
                   storage::read_ca_roots(txn, roots)});
}

std::uint64_t query<m::MeshEndpointsQuery>::run(const read_transaction& txn,
                                                const m::MeshEndpointsQuery& request,
                                                const expression& /*filter*/, acl_view& view,
                                                const list_output<m::MeshEndpoints>& to) {
  for (const auto& target : request.targets()) {
    read_target(txn, target, to.sharing, view, *to.reply.add_targets());
    if (request.takes_chunks())
      proxy_config::split_last_target(to.reply);
  }
  return version(txn, request);
}

std::uint64_t query<m::MeshEndpointsQuery>::version(const read_transaction& txn,
                                                    const m::MeshEndpointsQuery& request) {
  std::uint64_t index = 1;
  for (const auto& target : request.targets()) {
    const auto selection = mesh_selection(target);
    const auto& peer = target.peer();
    index = std::max(index, peer.empty() ? storage::selection_index(txn, selection)
                                         : storage::imported_catalog(txn, peer).index(
                                               storage::import_scope::selection(peer, selection)));
  }
  return index;
}

watch_interest query<m::MeshEndpointsQuery>::interest(const read_transaction& txn,
                                                      const m::MeshEndpointsQuery& request) {
  std::set<std::string> topics;
  for (const auto& target : request.targets()) {
    const auto selection = mesh_selection(target);
    if (!target.peer().empty()) {
      const auto scope = storage::import_scope::selection(target.peer(), selection);
      topics.insert(scope.topics.begin(), scope.topics.end());
      continue;
    }
    topics.insert(storage::topics::connect(target.service()));
    for (auto& topic : storage::topics_of(storage::gateways_of(txn, selection), target.service()))
      topics.insert(std::move(topic));
  }
  return {.topics = {topics.begin(), topics.end()}, .prefixes = {}};
}

std::uint64_t query<m::PeerTrustQuery>::run(const read_transaction& txn,
                                            const m::PeerTrustQuery& request,
                                            const expression& /*filter*/,
                                            m::PeerTrustBundles& out) {
  const auto index = std::max(storage::peerings_index(txn),
                              storage::largest_index(txn, {storage::index_names::ca_roots}));
  if (request.has_exported_service()) {
    add_bundles_of(txn, request.exported_service(), out);
    return std::max(index, storage::largest_index(txn, {storage::index_names::config_entries}));
  }
  if (const auto peering = storage::read_peering(txn, request.peer());
      peering && m::peering::is_trusted_in_mesh(*peering)) {
    add_bundle(txn, *peering, out);
    out.set_is_ambiguous(m::peering::is_ambiguous(*peering));
  }
  return index;
}

watch_interest query<m::PeerTrustQuery>::interest(const read_transaction& txn,
                                                  const m::PeerTrustQuery& request) {
  if (!request.has_exported_service())
    return {.topics = {storage::topics::peerings, storage::topics::ca_roots}, .prefixes = {}};
  auto topics = mesh_exports(txn).topics();
  topics.push_back(storage::topics::ca_roots);
  return {.topics = std::move(topics), .prefixes = {}};
}

}  // namespace troupe::actors::reads
