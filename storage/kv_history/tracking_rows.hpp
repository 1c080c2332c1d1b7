// Finds, trims and stores tracked prefixes.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "storage/apply.hpp"
#include "storage/kv_history/tables.hpp"

namespace troupe::storage {

// The tracked prefix that a key or prefix starts with, as a view of `name`.
std::optional<std::string_view> tracked_prefix_of(const transaction& txn, std::string_view name);
// Its row, or not_tracked.
messages::result<messages::KvTracking> tracking_of(const transaction& txn, const std::string& name);

inline std::uint64_t end_number(const messages::KvTracking& tracking) {
  return tracking.first() + tracking.changes();
}
// `number` is that of a kept change.
messages::KvChange change_header(const transaction& txn, const messages::KvTracking& tracking,
                                 std::uint64_t number);

// Drops the oldest changes while `is_dropped` says so. The caller then stores `tracking`.
void drop_changes(write_transaction& txn, messages::KvTracking& tracking,
                  const std::function<bool(const messages::KvChange&)>& is_dropped);
// A change goes once the later ones fill the limit. So the deletion of a large tree stays while its
// keys are restored in parts.
void trim_to_max_bytes(write_transaction& txn, messages::KvTracking& tracking);

void put_tracking(apply_context& batch, const messages::KvTracking& tracking);
void touch_kv_history(apply_context& batch);

// When the next KvHistoryTrim is due, in Unix nanoseconds; 0: never.
std::int64_t next_history_trim(const transaction& txn);

// It keeps a change that is larger than its limit, such as a deleted tree.
inline bool is_oversized(const messages::KvTracking& tracking) {
  return tracking.bytes() > 2 * tracking.max_bytes();
}
// For each such history, the purge that removes that change, which is the oldest.
std::vector<messages::KvTrackingWrite> oversized_history_purges(const transaction& txn);

}  // namespace troupe::storage
