#include "actors/prepared_query/query_execution.hpp"

#include <algorithm>
#include <random>
#include <set>
#include <string>
#include <utility>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/catalog/catalog_rows.hpp"
#include "actors/catalog/meta_pairs.hpp"
#include "actors/catalog/nearest_first.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/prepared_query/requests.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/prepared_query/query_template.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/peering/imported_catalog.hpp"
#include "storage/prepared_query/read_query.hpp"

namespace troupe::actors::reads {

namespace m = messages;
using m::errc;
using m::failure;
using m::result;
using storage::folded;
using storage::read_transaction;

namespace {

// How far down the agent's own node is looked for, to be put first.
constexpr int own_node_places = 10;

// The checks that the query ignores count for nothing.
bool is_healthy(const m::CheckServiceNode& row, const m::QueryService& wanted) {
  const auto& ignored = wanted.ignore_check_ids();
  return std::all_of(row.checks().begin(), row.checks().end(), [&](const m::HealthCheck& check) {
    if (std::find(ignored.begin(), ignored.end(), check.check_id()) != ignored.end())
      return true;
    return wanted.only_passing() ? check.status() == "passing" : check.status() != "critical";
  });
}

// Tags without regard to case; "!tag": it must not be there.
bool has_tags(const m::CheckServiceNode& row, const m::QueryService& wanted) {
  if (wanted.tags().empty())
    return true;
  std::set<std::string> own;
  for (const auto& tag : row.service().tags())
    own.insert(folded(tag));
  return std::all_of(wanted.tags().begin(), wanted.tags().end(), [&](const std::string& tag) {
    const bool excluded = tag.starts_with('!');
    return own.contains(folded(excluded ? tag.substr(1) : tag)) != excluded;
  });
}

bool is_wanted_by(const m::QueryService& wanted, const m::CheckServiceNode& row) {
  return is_healthy(row, wanted) &&
         (wanted.node_meta().empty() || has_pairs(row.node().meta(), wanted.node_meta())) &&
         (wanted.service_meta().empty() ||
          has_pairs(row.service().meta(), wanted.service_meta())) &&
         has_tags(row, wanted);
}

const std::string& node_name_in(const m::CheckServiceNode& row) {
  return row.node().node();
}

// Fisher and Yates', so that every server's library orders alike for one seed.
void shuffle_rows(auto& rows, std::uint64_t seed) {
  std::mt19937_64 random(seed);
  for (auto left = std::ssize(rows); left > 1; --left)
    std::iter_swap(rows.begin() + (left - 1),
                   rows.begin() + static_cast<int>(random() % static_cast<std::uint64_t>(left)));
}

std::string node_with_address(const read_transaction& txn, const std::string& address) {
  if (address.empty())
    return {};
  m::Nodes all;
  if (m::ip_address_bytes(address).empty())
    storage::read_nodes(txn, all);
  else
    storage::read_nodes_at(txn, address, all);
  for (const auto& node : all.nodes()) {
    if (node.address() == address)
      return node.node();
  }
  return {};
}

// The node to be near to; empty: none. Imported nodes have no coordinates.
std::string near_node(const read_transaction& txn, const m::QueryService& wanted,
                      const m::PreparedQueryExecute& request) {
  if (!wanted.peer().empty())
    return {};
  const auto& asked = request.options().near();
  const auto& near = asked.empty() ? wanted.near() : asked;
  if (near == "_agent")
    return request.agent_node();
  if (near == "_ip")
    return node_with_address(txn, request.source_address());
  return near;
}

// The distance of a node to itself is not always the least that is measured.
void put_first(const std::string& node, auto& rows) {
  for (int i = 0; i < own_node_places && i < std::ssize(rows); ++i) {
    if (folded(node_name_in(rows.begin()[i])) == folded(node))
      return std::iter_swap(rows.begin(), rows.begin() + i);
  }
}

}  // namespace

result<resolved_query> resolve_query(const read_transaction& txn, std::string_view id_or_name) {
  if (auto found = storage::find_query_by_id(txn, id_or_name)) {
    if (storage::is_template(*found))
      return failure{errc::failed,
                     "prepared query templates can only be resolved up by name, not by ID"};
    return resolved_query{true, std::move(*found)};
  }
  auto found = storage::find_query_by_name(txn, id_or_name);
  if (!found)
    found = storage::find_query_template(txn, id_or_name);
  if (!found)
    return resolved_query{};
  if (!storage::is_template(*found))
    return resolved_query{true, std::move(*found)};
  auto rendered = m::query::render_query(*found, id_or_name);
  if (!rendered)
    return rendered.error();
  return resolved_query{true, std::move(*rendered)};
}

void execute_query(const read_transaction& txn, const m::PreparedQuery& query,
                   const m::PreparedQueryExecute& request, acl_view& view,
                   const list_output<m::PreparedQueryResult>& to) {
  auto& out = to.reply;
  if (!query.token().empty())
    view.use_token(query.token());
  const auto& wanted = query.service();
  m::ServiceSelection selection;
  selection.set_service(wanted.service());
  if (request.connect() || wanted.connect())
    selection.set_by(m::ServiceSelection::CONNECT);
  m::ServiceHealth found;
  row_selection rows(txn, to.sharing, *found.mutable_instances());
  const auto read = [&](bool /*whole*/) { storage::read_service_health(txn, selection, found); };
  if (wanted.peer().empty() && storage::instance_source::covers(txn, selection)) {
    rows.load(storage::instance_source(selection, true), read);
  } else if (wanted.peer().empty()) {
    read(true);
  } else {
    const storage::imported_catalog imports(txn, wanted.peer());
    imports.for_each(selection, [&](auto& row) { *found.add_instances() = std::move(row); });
    view.use_import_rules();
    out.set_peer(wanted.peer());
    if (view.may_read_all(resource::service))
      out.mutable_meta()->set_peer_synced_until(imports.synced_until());
  }
  keep_readable(view, rows);
  rows.keep_if([&](const m::CheckServiceNode& row) { return is_wanted_by(wanted, row); });
  const auto near = near_node(txn, wanted, request);
  out.set_sorted(!near.empty() && wanted.near() != "_ip");
  rows.visit([&](auto& all) {
    shuffle_rows(all, request.shuffle_seed());
    nearest_first(txn, near, all, node_name_in);
    if (!near.empty())
      put_first(near, all);
    if (request.limit() > 0 && std::ssize(all) > request.limit())
      all.erase(all.begin() + request.limit(), all.end());
  });
  out.set_service(wanted.service());
  out.mutable_instances()->Swap(&rows.unshare());  // the router looks at them, for failover
  *out.mutable_dns() = query.dns();
}

}  // namespace troupe::actors::reads
