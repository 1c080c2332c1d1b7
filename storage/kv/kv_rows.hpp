// Rows of the store with everything that hangs on them: who holds their locks, tombstones, indexes,
// topics. What may be written is decided in apply_kv.cpp and session_rows.cpp.
#pragma once

#include <optional>
#include <string_view>

#include "storage/apply.hpp"

namespace troupe::storage {

// `wanted` has its lock index and session decided, and gets its indexes. An equal row is left as it
// is.
void put_kv(apply_context& batch, const std::optional<messages::KvEntry>& existing,
            messages::KvEntry& wanted);
// The same for a row that has its indexes.
void store_kv_row(apply_context& batch, const std::optional<messages::KvEntry>& existing,
                  const messages::KvEntry& wanted);
void erase_kv(apply_context& batch, const messages::KvEntry& existing);
// Removes every row under the prefix, in constant memory. Leaves no tombstone, index or topic.
void drop_kv_rows(apply_context& batch, std::string_view prefix);
void leave_tombstone(apply_context& batch, std::string_view key);
// Which keys went up to an index cannot be told from now on.
void forget_removals(apply_context& batch, std::uint64_t up_to);

}  // namespace troupe::storage
