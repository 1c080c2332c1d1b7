#include "storage/catalog/catalog_indexes.hpp"

#include "messages/network/ip_address.hpp"
#include "storage/catalog/tables.hpp"

namespace troupe::storage {

using messages::HealthCheck;
using messages::Node;
using messages::NodeService;

namespace {

enum class index_change : std::uint8_t { add, drop };

template <class Table>
void change_key(write_transaction& txn, index_change how, const std::string& key) {
  if (how == index_change::add)
    txn.put<Table>(key, {});
  else
    txn.erase<Table>(key);
}

void change_keys(write_transaction& txn, index_change how, const Node& row) {
  if (const auto address = messages::ip_address_bytes(row.address()); !address.empty())
    change_key<address_table>(txn, how,
                              address_table::of_nodes(address) + node_table::key(row.node()));
}

void change_keys(write_transaction& txn, index_change how, const NodeService& row) {
  change_key<service_by_name_table>(
      txn, how, service_by_name_table::key(row.service(), row.node(), row.id()));
  if (const auto target = connect_target(row); !target.empty())
    change_key<service_by_connect_table>(
        txn, how, service_by_connect_table::key(target, row.node(), row.id()));
  if (const auto address = messages::ip_address_bytes(row.address()); !address.empty())
    change_key<address_table>(
        txn, how, address_table::of_instances(address) + service_table::key(row.node(), row.id()));
}

std::string key_by_instance(const HealthCheck& row) {
  return check_by_instance_table::key(row.node(), row.service_id(), row.check_id());
}

void change_status_key(write_transaction& txn, index_change how, const HealthCheck& row) {
  if (check_by_status_table::holds(row.status()))
    change_key<check_by_status_table>(
        txn, how, check_by_status_table::key(row.status(), row.node(), row.check_id()));
}

void change_keys(write_transaction& txn, index_change how, const HealthCheck& row) {
  change_key<check_by_instance_table>(txn, how, key_by_instance(row));
  change_status_key(txn, how, row);
}

bool bears_former_name(const transaction& txn, const HealthCheck& row,
                       const NodeService* instance) {
  if (instance != nullptr)
    return folded(instance->service()) != folded(row.service_name());
  return !txn.contains<service_by_name_table>(
      service_by_name_table::key(row.service_name(), row.node(), row.service_id()));
}

std::string key_by_service(const HealthCheck& row) {
  return check_by_service_table::key(row.service_name(), row.node(), row.check_id());
}

}  // namespace

std::string_view connect_target(const NodeService& service) {
  if (service.connect().native())
    return service.service();
  if (service.kind() == "connect-proxy")
    return service.proxy().destination_service_name();
  return {};
}

void add_to_indexes(write_transaction& txn, const Node& row) {
  change_keys(txn, index_change::add, row);
  if (!row.id().empty())
    txn.put<node_id_table>(node_id_table::key(row.id()), row.node());
}

void drop_from_indexes(write_transaction& txn, const Node& row) {
  change_keys(txn, index_change::drop, row);
  if (!row.id().empty())
    txn.erase<node_id_table>(node_id_table::key(row.id()));
}

void add_to_indexes(write_transaction& txn, const NodeService& row) {
  change_keys(txn, index_change::add, row);
}

void drop_from_indexes(write_transaction& txn, const NodeService& row) {
  change_keys(txn, index_change::drop, row);
}

void add_to_indexes(write_transaction& txn, const HealthCheck& row, const NodeService* instance) {
  change_keys(txn, index_change::add, row);
  if (!row.service_name().empty() && bears_former_name(txn, row, instance))
    txn.put<check_by_service_table>(key_by_service(row), {});
}

void drop_from_indexes(write_transaction& txn, const HealthCheck& row) {
  change_keys(txn, index_change::drop, row);
  txn.erase<check_by_service_table>(key_by_service(row));
}

void replace_in_indexes(write_transaction& txn, const NodeService& before, const NodeService& row) {
  if (before.service() == row.service() && before.node() == row.node() && before.id() == row.id() &&
      before.address() == row.address() && connect_target(before) == connect_target(row))
    return;
  drop_from_indexes(txn, before);
  add_to_indexes(txn, row);
}

void replace_in_indexes(write_transaction& txn, const HealthCheck& before, const HealthCheck& row,
                        const NodeService* instance) {
  if (key_by_instance(before) != key_by_instance(row)) {
    change_keys(txn, index_change::drop, before);
    change_keys(txn, index_change::add, row);
  } else if (before.status() != row.status()) {
    change_status_key(txn, index_change::drop, before);
    change_status_key(txn, index_change::add, row);
  }
  txn.erase<check_by_service_table>(key_by_service(before));
  if (!row.service_name().empty() && bears_former_name(txn, row, instance))
    txn.put<check_by_service_table>(key_by_service(row), {});
}

}  // namespace troupe::storage
