#include "storage/catalog/entity_indexes.hpp"

#include <algorithm>

#include "storage/catalog/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

namespace {

std::uint64_t stored_index_or_zero(const transaction& txn, const std::string& name) {
  return txn.get<index_table>(name).value_or(0);
}

std::uint64_t last_catalog_write(const transaction& txn) {
  return std::max({stored_index_or_zero(txn, index_names::nodes),
                   stored_index_or_zero(txn, index_names::services),
                   stored_index_or_zero(txn, index_names::checks)});
}

}  // namespace

std::uint64_t entity_index(const read_transaction& txn, const std::string& name) {
  return largest_index(txn, {name, index_names::entities_untracked});
}

bool has_untracked_writes(const transaction& txn) {
  return last_catalog_write(txn) > stored_index_or_zero(txn, index_names::entities_tracked);
}

void note_untracked_writes(write_transaction& txn) {
  if (!has_untracked_writes(txn))
    return;
  const auto last = last_catalog_write(txn);
  txn.put<index_table>(index_names::entities_untracked, last);
  txn.put<index_table>(index_names::entities_tracked, last);
}

}  // namespace troupe::storage
