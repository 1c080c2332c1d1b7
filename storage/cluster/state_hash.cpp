#include "storage/cluster/state_hash.hpp"

#include <cstddef>
#include <string_view>

#include "storage/archive/digest.hpp"
#include "storage/archive/table_rows.hpp"
#include "storage/assembly/tables.hpp"
#include "storage/lmdb/key.hpp"

namespace troupe::storage {

namespace {

// These depend on when a server was upgraded or rebuilt, so they differ between sound servers.
// They hold no stored value: only the indexes of blocking queries, and history.
bool is_server_specific(std::size_t slot) {
  return slot == meta_table::slot || slot == index_table::slot ||
         slot == kv_tombstone_table::slot || slot == timeline_table::slot;
}

// The length keeps the boundaries between keys and values in the hash.
void add_with_length(running_digest& digest, std::string_view bytes) {
  digest.add(number_key(bytes.size()));
  digest.add(bytes);
}

}  // namespace

std::optional<std::string> hash_state(const transaction& state,
                                      const std::atomic<bool>& cancelled) {
  running_digest digest;
  std::string buffer;
  for (std::size_t slot = 0; slot < state_tables.size(); ++slot) {
    if (is_server_specific(slot) || is_unused_table(state, slot))
      continue;
    add_with_length(digest, state_tables.at(slot));
    for (row_scanner rows(state, slot, {}); rows.next();) {
      if (cancelled.load(std::memory_order_relaxed))
        return std::nullopt;
      add_with_length(digest, rows.key());
      add_with_length(digest, canonical_value(slot, rows.raw(), buffer));
    }
  }
  if (const auto& failed = state.failed())
    add_with_length(digest, failed->detail);
  return digest.text();
}

}  // namespace troupe::storage
