#include "actors/peering/peering_queries.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "actors/config_entry/entry_review.hpp"
#include "messages/ca/parts.hpp"
#include "messages/mesh/service_spelling.hpp"
#include "messages/peering/mesh_trust.hpp"
#include "messages/peering/names.hpp"
#include "storage/catalog/connect_spelling.hpp"
#include "storage/catalog/read_overview.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/read_config_entry.hpp"
#include "storage/config_entry/topics.hpp"
#include "storage/peering/name_claims.hpp"
#include "storage/peering/read_peering.hpp"
#include "storage/peering/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

namespace {

// What parsing a certificate costs, in rows.
constexpr std::size_t root_parse_rows = 200;

std::vector<std::string> exported_to(const messages::ResolvedExports& exports,
                                     const std::string& peer) {
  std::vector<std::string> names;
  for (const auto& each : exports.services()) {
    const auto& peers = each.consumers().peers();
    if (std::ranges::find(peers, peer) != peers.end())
      names.push_back(each.service());
  }
  return names;
}

// An importer expects the certificate of the name that was exported.
std::string export_problem(const storage::read_transaction& txn, const std::string& service,
                           const std::string& datacenter) {
  const auto registered = storage::connect_spelling(txn, service);
  if (registered && *registered != service)
    return "the exported " + messages::spelling_mismatch(service, *registered);
  return stored_export_fault(txn, service, datacenter);
}

// The first of each peer.
std::map<std::string, std::string> export_problems(const storage::read_transaction& txn,
                                                   const messages::ResolvedExports& exports) {
  const auto datacenter = storage::own_datacenter(txn);
  std::map<std::string, std::string> problems;
  for (const auto& each : exports.services()) {
    const auto problem = export_problem(txn, each.service(), datacenter);
    if (problem.empty())
      continue;
    for (const auto& peer : each.consumers().peers())
      problems.try_emplace(peer, problem);
  }
  return problems;
}

std::int64_t last_root_expiry(const storage::read_transaction& txn,
                              const messages::PeerIdentity& peer) {
  constexpr std::int64_t year_2200_s = 7'258'118'400;  // later times overflow nanoseconds
  std::int64_t last_s = 0;
  for (const auto& root : peer.roots()) {
    if (!txn.spend(root_parse_rows))
      break;
    if (const auto end = messages::certificates::end_of(root))
      last_s = std::max(last_s, *end);
  }
  return std::min(last_s, year_2200_s) * messages::certificates::ns_a_second;
}

messages::PeeringInfo describe_peering(const messages::Peering& row) {
  const std::string never = "1970-01-01T00:00:00Z";
  messages::PeeringInfo info;
  info.set_id(row.id());
  info.set_name(row.name());
  info.set_deleted_at(row.deleted_at());
  *info.mutable_meta() = row.meta();
  info.set_state(messages::Peering::State_Name(row.state()));
  info.set_create_index(row.create_index());
  info.set_modify_index(row.modify_index());
  const auto& peer = row.peer();
  info.set_peer_id(peer.peering_id());
  *info.mutable_peer_ca_pems() = peer.roots();
  info.mutable_remote()->set_partition(row.has_peer() ? "default" : "");
  info.mutable_remote()->set_datacenter(peer.datacenter());
  // Clients tell the dialer from the acceptor by these.
  if (row.dials()) {
    info.set_peer_server_name(peer.server_name());
    *info.mutable_peer_server_addresses() = row.manual_server_addresses().empty()
                                                ? peer.server_addresses()
                                                : row.manual_server_addresses();
  }
  auto& status = *info.mutable_stream_status();
  status.set_last_heartbeat(never);
  status.set_last_receive(never);
  status.set_last_send(never);
  status.set_synced_until(row.synced_until());
  status.set_problem(row.problem());
  if (row.problem().empty() && messages::peering::has_substitute_trust_domain(peer))
    status.set_problem(
        "the peer has this cluster's trust domain: service discovery works, but mesh traffic "
        "between the clusters is refused");
  if (row.problem().empty() && messages::peering::is_ambiguous(row))
    status.set_problem(fmt::format(
        "the name is ambiguous: datacenter {} has or had a peering of this name too, so no export, "
        "allow or resolver applies to it. Delete it and peer under another name",
        fmt::join(row.namesakes(), ", ")));
  return info;
}

}  // namespace

std::uint64_t query<messages::PeeringsQuery>::run(const storage::read_transaction& txn,
                                                  const messages::PeeringsQuery& request,
                                                  const messages::filter::expression& /*filter*/,
                                                  messages::PeeringList& out) {
  std::vector<messages::Peering> rows;
  if (request.name().empty())
    rows = storage::read_peerings(txn);
  else if (auto row = storage::read_peering(txn, request.name()))
    rows.push_back(*std::move(row));
  messages::ResolvedExports exports;
  if (std::ranges::any_of(rows, messages::peering::is_established))
    storage::read_exported_services(txn, exports);
  auto problems = export_problems(txn, exports);
  for (const auto& row : rows) {
    auto& status = *(*out.add_peerings() = describe_peering(row)).mutable_stream_status();
    if (!messages::peering::is_established(row))
      continue;
    if (status.problem().empty())
      status.set_problem(problems[row.name()]);
    status.set_roots_expire(last_root_expiry(txn, row.peer()));
    for (auto& name : storage::read_imported_names(txn, row.id()))
      status.add_imported_services(std::move(name));
    for (auto& name : exported_to(exports, row.name()))
      status.add_exported_services(std::move(name));
  }
  return storage::peerings_index(txn);
}

watch_interest query<messages::PeeringsQuery>::interest(
    const storage::read_transaction& /*txn*/, const messages::PeeringsQuery& /*request*/) {
  return {.topics = {storage::topics::peerings}, .prefixes = {}};
}

std::uint64_t query<messages::PeerExportsQuery>::run(const storage::read_transaction& txn,
                                                     const messages::PeerExportsQuery& request,
                                                     const messages::filter::expression& /*filter*/,
                                                     messages::PeerExports& out) {
  const auto row = storage::read_peering(txn, request.peer());
  if (!row)
    return storage::peerings_index(txn);
  messages::ResolvedExports exports;
  const auto index = storage::read_exported_services(txn, exports);
  for (auto& name : exported_to(exports, row->name()))
    out.add_services()->set_name(std::move(name));
  return std::max({index, storage::peerings_index(txn),
                   storage::largest_index(txn, {storage::index_names::services})});
}

watch_interest query<messages::PeerExportsQuery>::interest(
    const storage::read_transaction& /*txn*/, const messages::PeerExportsQuery& /*request*/) {
  return {.topics = {storage::topics::peerings, storage::topics::services,
                     storage::topics::config_entries},
          .prefixes = {}};
}

std::uint64_t query<messages::PeerNamesQuery>::run(const storage::read_transaction& txn,
                                                   const messages::PeerNamesQuery& request,
                                                   const messages::filter::expression& /*filter*/,
                                                   messages::PeerNamesakes& out) {
  const auto plan = storage::plan_name_claims(txn, request.names());
  out.set_is_recorded(plan.rows.empty());
  for (const auto& [name, datacenters] : plan.namesakes) {
    for (const auto& datacenter : datacenters) {
      auto& added = *out.add_namesakes();
      added.set_name(name);
      added.set_datacenter(datacenter);
    }
  }
  return storage::peerings_index(txn);
}

}  // namespace troupe::actors::reads
