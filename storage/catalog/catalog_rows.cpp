#include "storage/catalog/catalog_rows.hpp"

#include "messages/catalog/service_ports.hpp"
#include "messages/catalog/session_checks.hpp"
#include "storage/catalog/entity_indexes.hpp"
#include "storage/catalog/mesh_gateways.hpp"
#include "storage/catalog/service_failover.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/catalog/virtual_ips.hpp"
#include "storage/session/session_rows.hpp"
#include "storage/timeline/timeline_rows.hpp"

namespace troupe::storage {

using messages::CoordinateEntry;
using messages::HealthCheck;
using messages::Node;
using messages::NodeService;

namespace {

void bump_catalog_table(apply_context& batch, const std::string& index_name) {
  batch.bump(index_name);
  batch.bump(index_names::entities_tracked);
}

// What a client sees of this instance has changed, though not necessarily its row.
void touch_instance(apply_context& batch, const NodeService& row) {
  batch.bump(index_names::service(row.service()));
  batch.touch(topics::service(row.service()));
  batch.tell_instance(row);
  if (const auto target = connect_target(row); !target.empty()) {
    batch.bump(index_names::connect(target));
    batch.touch(topics::connect(target));
  }
  if (row.kind() == "mesh-gateway") {
    batch.bump(mesh_gateways_changed);
    batch.touch(mesh_gateways_changed);
  }
}

// A node's address and its own checks show in the health of all its instances.
void touch_instances_of_node(apply_context& batch, std::string_view node) {
  for (const auto& row : services_of_node(batch.txn(), node))
    touch_instance(batch, row);
}

// For an instance that leaves its name. Streams show it with the spelling of its node's row, not of
// its own.
void tell_former_names(apply_context& batch, const NodeService& row, bool is_respelled) {
  if (!batch.is_catalog_followed())
    return;
  const auto node = batch.txn().get<node_table>(node_table::key(row.node()));
  if (node && (is_respelled || node->node() != row.node()))
    batch.tell_respelled(row, node->node());
}

void touch_check(apply_context& batch, const HealthCheck& row,
                 const NodeService* instance = nullptr) {
  bump_catalog_table(batch, index_names::checks);
  batch.touch(topics::checks);
  batch.touch(topics::node(row.node()));
  if (row.service_id().empty()) {
    touch_instances_of_node(batch, row.node());
    return;
  }
  if (instance != nullptr) {
    touch_instance(batch, *instance);
    return;
  }
  const auto service =
      batch.txn().get<service_table>(service_table::key(row.node(), row.service_id()));
  if (service)
    touch_instance(batch, *service);
}

template <class Index>
std::optional<NodeService> first_instance(const write_transaction& txn, std::string_view name) {
  const auto prefix = Index::of_name(name);
  auto keys = txn.scan<Index>(prefix);
  return keys.next() ? txn.get<service_table>(keys.key().substr(prefix.size())) : std::nullopt;
}

// Once the last instance of a name is gone, its index goes too: a name that never was and one that
// is no more share the extinction index.
void retire_name_if_unused(apply_context& batch, const std::string& service) {
  if (const auto other = first_instance<service_by_name_table>(batch.txn(), service)) {
    if (other->service() != service)
      batch.bump(index_names::connect_extinction);
    return;
  }
  batch.drop_index(index_names::service(service));
  batch.bump(index_names::service_extinction);
}

void retire_connect_target_if_unused(apply_context& batch, const NodeService& former) {
  const auto target = connect_target(former);
  if (target.empty())
    return;
  const auto other = first_instance<service_by_connect_table>(batch.txn(), target);
  if (!other)
    batch.drop_index(index_names::connect(target));
  if (!other || connect_target(*other) != target)
    batch.bump(index_names::connect_extinction);
}

// Its instance may have another name by now.
void touch_name_of(apply_context& batch, const HealthCheck& row) {
  if (!row.service_name().empty())
    batch.touch(topics::service(row.service_name()));
}

void store_check_row(apply_context& batch, const HealthCheck& row, const NodeService* instance) {
  auto& txn = batch.txn();
  const auto key = check_table::key(row.node(), row.check_id());
  const auto before = txn.get<check_table>(key);
  if (before) {
    replace_in_indexes(txn, *before, row, instance);
    touch_name_of(batch, *before);
  } else {
    add_to_indexes(txn, row, instance);
  }
  txn.put<check_table>(key, row);
  touch_name_of(batch, row);
  // A check may have moved from one instance to another: both show it.
  if (before && before->service_id() != row.service_id())
    touch_check(batch, *before);
  touch_check(batch, row, instance);
  batch.counts().change_check(before ? &*before : nullptr, &row);
  note_check(batch, before ? &*before : nullptr, &row);
}

void touch_coordinate(apply_context& batch, std::string_view node) {
  batch.bump(index_names::coordinates);
  batch.touch(topics::coordinates);
  batch.touch(topics::coordinate(node));
}

void erase_coordinates(apply_context& batch, std::string_view node) {
  std::vector<std::string> keys;
  for (auto rows = batch.txn().scan<coordinate_table>(coordinate_table::of_node(node));
       rows.next();)
    keys.emplace_back(rows.key());
  for (const auto& key : keys)
    batch.txn().erase<coordinate_table>(key);
  if (!keys.empty())
    touch_coordinate(batch, node);
}

template <class Table>
std::vector<typename Table::value> rows_under(const transaction& txn, std::string_view prefix) {
  std::vector<typename Table::value> found;
  for (auto rows = txn.scan<Table>(prefix); rows.next();)
    found.push_back(rows.value());
  return found;
}

}  // namespace

// -- nodes ------------------------------------------------------------------

void put_node(apply_context& batch, const Node& row) {
  auto& txn = batch.txn();
  const auto key = node_table::key(row.node());
  const auto before = txn.get<node_table>(key);
  if (before)
    drop_from_indexes(txn, *before);
  else
    batch.counts().change_nodes(1);
  if (before && before->node() != row.node()) {
    for (const auto& each : services_of_node(txn, row.node()))
      batch.tell_respelled(each, before->node());
  }
  txn.put<node_table>(key, row);
  add_to_indexes(txn, row);
  bump_catalog_table(batch, index_names::nodes);
  batch.touch(topics::nodes);
  batch.bump(index_names::node(row.node()));
  batch.touch(topics::node(row.node()));
  touch_instances_of_node(batch, row.node());
}

void erase_node(apply_context& batch, const Node& row) {
  if (batch.txn().erase<node_table>(node_table::key(row.node())))
    batch.counts().change_nodes(-1);
  drop_from_indexes(batch.txn(), row);
  bump_catalog_table(batch, index_names::nodes);
  batch.touch(topics::nodes);
  batch.drop_index(index_names::node(row.node()));
  batch.touch(topics::node(row.node()));
  end_sessions_of_node(batch, row.node());
  erase_coordinates(batch, row.node());
}

// An equal one touches nothing: a node that stays where it is wakes nobody.
void put_coordinate(apply_context& batch, const CoordinateEntry& row) {
  auto& txn = batch.txn();
  const auto key = coordinate_table::key(row.node(), row.segment());
  const auto before = txn.get<coordinate_table>(key);
  if (before && before->SerializeAsString() == row.SerializeAsString())
    return;
  txn.put<coordinate_table>(key, row);
  touch_coordinate(batch, row.node());
}

// -- services ------------------------------------------------------------------

void put_service(apply_context& batch, const NodeService& row) {
  auto& txn = batch.txn();
  const auto key = service_table::key(row.node(), row.id());
  const auto before = txn.get<service_table>(key);
  if (before)
    replace_in_indexes(txn, *before, row);
  else
    add_to_indexes(txn, row);
  txn.put<service_table>(key, row);
  record_failover(txn, row);
  batch.counts().change_service(before ? &*before : nullptr, &row);
  note_tags(batch, before ? &*before : nullptr, &row);
  if (before) {
    touch_instance(batch, *before);
    if (before->service() != row.service())
      tell_former_names(batch, *before, folded(before->service()) == folded(row.service()));
    if (connect_target(*before) != connect_target(row))
      retire_connect_target_if_unused(batch, *before);
    if (before->service() != row.service())
      retire_name_if_unused(batch, before->service());
    if (folded(before->service()) != folded(row.service())) {
      for (const auto& check : checks_of_instance(txn, row.node(), row.id()))
        add_to_indexes(txn, check, &row);  // they keep the former name
    }
    free_virtual_address_if_unused(batch, before->service());
    free_virtual_address_if_unused(batch, connect_target(*before));
  }
  touch_instance(batch, row);
  bump_catalog_table(batch, index_names::services);
  batch.touch(topics::services);
  batch.bump(index_names::node(row.node()));
  batch.touch(topics::node(row.node()));
}

void erase_service(apply_context& batch, const NodeService& row) {
  batch.txn().erase<service_table>(service_table::key(row.node(), row.id()));
  tell_former_names(batch, row, false);
  drop_from_indexes(batch.txn(), row);
  batch.counts().change_service(&row, nullptr);
  note_tags(batch, &row, nullptr);
  touch_instance(batch, row);
  retire_name_if_unused(batch, row.service());
  retire_connect_target_if_unused(batch, row);
  free_virtual_address_if_unused(batch, row.service());
  free_virtual_address_if_unused(batch, connect_target(row));
  bump_catalog_table(batch, index_names::services);
  batch.touch(topics::services);
  batch.bump(index_names::node(row.node()));
  batch.touch(topics::node(row.node()));
}

std::vector<NodeService> services_of_node(const transaction& txn, std::string_view node) {
  return rows_under<service_table>(txn, service_table::of_node(node));
}

// -- checks -----------------------------------------------------------------------

void put_check(apply_context& batch, const HealthCheck& row, const NodeService* instance) {
  store_check_row(batch, row, instance);
  if (row.status() == "critical")
    end_sessions_of_check(batch, row.node(), row.check_id());
}

void set_session_status(HealthCheck& check, bool is_active) {
  check.set_status(is_active ? "passing" : "critical");
  check.set_output(is_active ? "The session is active" : "The session was invalidated");
}

std::vector<std::string> update_session_checks(apply_context& batch,
                                               const messages::Session& session, bool is_active) {
  if (session.name().empty())
    return {};
  std::vector<HealthCheck> following;
  for (auto rows = batch.txn().scan<check_table>(check_table::of_node(session.node()));
       rows.next();) {
    // Most checks need no parsing.
    if (rows.raw().find(messages::session_check_type) == std::string_view::npos ||
        rows.raw().find(session.name()) == std::string_view::npos)
      continue;
    if (auto row = rows.value(); messages::follows_session(row, session.name()))
      following.push_back(std::move(row));
  }
  std::vector<std::string> ids;
  for (auto& row : following) {
    const auto before = row.status();
    set_session_status(row, is_active);
    if (row.status() == before)
      continue;
    row.set_modify_index(batch.log_index());
    store_check_row(batch, row, nullptr);
    ids.push_back(row.check_id());
  }
  return ids;
}

// Reads the row itself: erasing one check of a list may end a session, which changes another.
void erase_check(apply_context& batch, std::string_view node, std::string_view id) {
  const auto key = check_table::key(node, id);
  const auto stored = batch.txn().get<check_table>(key);
  if (!stored)
    return;
  const auto& row = *stored;
  batch.txn().erase<check_table>(key);
  drop_from_indexes(batch.txn(), row);
  touch_name_of(batch, row);
  touch_check(batch, row);
  batch.counts().change_check(&row, nullptr);
  note_check(batch, &row, nullptr);
  end_sessions_of_check(batch, row.node(), row.check_id());
}

std::vector<HealthCheck> checks_of_node(const transaction& txn, std::string_view node) {
  return rows_under<check_table>(txn, check_table::of_node(node));
}

std::vector<HealthCheck> checks_of_instance(const transaction& txn, std::string_view node,
                                            std::string_view service_id) {
  std::vector<HealthCheck> found;
  const auto prefix = check_by_instance_table::of_instance(node, service_id);
  for (auto rows = txn.scan<check_by_instance_table>(prefix); rows.next();) {
    auto check = txn.get<check_table>(check_table::key(node, rows.key().substr(prefix.size())));
    if (check)
      found.push_back(std::move(*check));
  }
  return found;
}

messages::CheckServiceNode whole_instance(const transaction& txn, const NodeService& service) {
  messages::CheckServiceNode whole;
  if (auto node = txn.get<node_table>(node_table::key(service.node())))
    *whole.mutable_node() = std::move(*node);
  for (const auto of : {std::string_view(), std::string_view(service.id())}) {
    for (auto& check : checks_of_instance(txn, service.node(), of))
      *whole.add_checks() = std::move(check);
  }
  *whole.mutable_service() = service;
  messages::fill_default_port(*whole.mutable_service());
  return whole;
}

}  // namespace troupe::storage
