#include "storage/state_migration.hpp"

#include "storage/catalog/catalog_indexes.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/kv/kv_folders.hpp"
#include "storage/meta.hpp"

namespace troupe::storage {

namespace {

// What is written meanwhile are other tables, so the scan holds.
template <class Table>
void index_all(write_transaction& txn) {
  for (auto rows = txn.scan<Table>(); rows.next();)
    add_to_indexes(txn, rows.value());
}

}  // namespace

bool needs_migration(const transaction& txn) {
  return !txn.contains<address_table>(address_table::format_3);
}

void migrate(write_transaction& txn) {
  if (!needs_migration(txn))
    return;
  txn.clear(check_by_service_table::slot);
  txn.clear(check_by_status_table::slot);
  index_all<node_table>(txn);
  index_all<service_table>(txn);
  index_all<check_table>(txn);
  index_large_folders(txn);
  txn.put<address_table>(address_table::format_3, {});
  write_tables_in_use(txn);
}

}  // namespace troupe::storage
