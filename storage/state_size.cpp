#include "storage/state_size.hpp"

#include <lmdb.h>

#include "storage/catalog/tables.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/kv/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

namespace {

messages::result<std::uint64_t> count_rows(const environment& state, std::size_t slot) {
  MDB_txn* txn = nullptr;
  MDB_stat known{};
  int code = mdb_txn_begin(state.handle(), nullptr, MDB_RDONLY, &txn);
  if (code == MDB_SUCCESS) {
    if (const auto table = state.seen_by(mdb_txn_id(txn)).table(slot))
      code = mdb_stat(txn, *table, &known);
    mdb_txn_abort(txn);
  }
  if (code != MDB_SUCCESS)
    return lmdb_failure(code, "counting rows", state.path());
  return std::uint64_t{known.ms_entries};
}

}  // namespace

messages::result<state_size> size_of(const environment& state) {
  const auto kv_entries = count_rows(state, kv_table::slot);
  if (!kv_entries)
    return kv_entries.error();
  auto txn = read_transaction::open(state);
  if (!txn)
    return txn.error();
  state_size size{
      *kv_entries, largest_index(*txn, {index_names::nodes, index_names::services}), {}};
  for (const auto& kind : messages::config_entries::stored_kinds()) {
    auto& count = size.config_entries[std::string(kind.name)];
    for (auto rows = txn->scan<config_entry_table>(config_entry_table::of_kind(kind.name));
         rows.next();)
      ++count;
  }
  if (const auto& failed = txn->failed())
    return *failed;
  return size;
}

}  // namespace troupe::storage
