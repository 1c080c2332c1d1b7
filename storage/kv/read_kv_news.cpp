#include "storage/kv/read_kv_news.hpp"

#include <map>

#include "storage/kv/read_kv.hpp"
#include "storage/kv/tables.hpp"
#include "storage/meta.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

using messages::KvNews;
using messages::KvNewsQuery;

namespace {

// A state that was restored may be older than what a client has seen.
bool knows_since(const read_transaction& txn, std::uint64_t after, std::uint64_t applied) {
  const auto forgotten = txn.get<index_table>(index_names::forgotten_removals);
  const auto floor =
      forgotten ? *forgotten : largest_index(txn, {index_names::kv, index_names::tombstones});
  return after != 0 && after >= floor && after <= applied;
}

void add_removal(std::string_view key, std::uint64_t index, KvNews& out) {
  auto& removal = *out.add_removals();
  removal.set_key(std::string(key));
  removal.set_index(index);
}

void add_news_of(const read_transaction& txn, std::string_view key, std::uint64_t after,
                 KvNews& out) {
  if (const auto row = txn.get_raw<kv_table>(kv_table::key(key))) {
    if (modify_index_of(*row) <= after)
      return;
    if (!decode_value(*row, *out.add_entries()))
      txn.fail_damaged(kv_table::name, key);
  } else if (const auto gone = txn.get<kv_tombstone_table>(kv_tombstone_table::key(key));
             gone && *gone > after) {
    add_removal(key, *gone, out);
  }
}

void add_all_keys(const read_transaction& txn, const KvNewsQuery& query, KvNews& out) {
  out.set_is_whole(true);
  if (!query.is_one_key())
    read_kv_tree(txn, query.prefix(), *out.mutable_entries());
  else if (auto found = read_kv_entry(txn, query.prefix()); found.entry)
    *out.add_entries() = std::move(*found.entry);
}

void add_changed_rows(const read_transaction& txn, std::string_view prefix, std::uint64_t after,
                      KvNews& out) {
  for (auto rows = txn.scan<kv_table>(kv_table::key(prefix)); rows.next();) {
    if (modify_index_of(rows.raw()) > after && !decode_value(rows.raw(), *out.add_entries()))
      return txn.fail_damaged(kv_table::name, rows.key());
  }
  for (auto rows = txn.scan<kv_tombstone_table>(prefix); rows.next();) {
    // Who came back is among the entries.
    if (rows.value() > after && !txn.contains<kv_table>(kv_table::key(rows.key())))
      add_removal(rows.key(), rows.value(), out);
  }
}

// A transaction may write a key twice: only what it left was ever there.
void add_known(const known_changes& known, KvNews& out) {
  std::map<std::pair<std::uint64_t, std::string_view>, const std::string*> left;
  for (const auto* change : known.rows)
    left[{change->index(), change->topic()}] = &change->row();
  for (const auto& [place, row] : left) {
    if (row->empty())
      add_removal(place.second.substr(topics::kv_prefix.size()), place.first, out);
    else
      out.add_entries()->ParseFromString(*row);
  }
  out.set_reached(known.up_to);
}

}  // namespace

void read_kv_news(const read_transaction& txn, const KvNewsQuery& query, std::uint64_t after,
                  const known_changes* known, KvNews& out) {
  const auto applied = shown_index(txn);
  if (known != nullptr && after != 0 && after <= applied)
    return add_known(*known, out);
  out.set_reached(applied);
  if (!knows_since(txn, after, applied))
    return add_all_keys(txn, query, out);
  out.set_is_compacted(true);
  if (query.is_one_key())
    add_news_of(txn, query.prefix(), after, out);
  else
    add_changed_rows(txn, query.prefix(), after, out);
}

}  // namespace troupe::storage
