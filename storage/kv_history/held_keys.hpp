// Keys that a session holds are not configuration: a change leaves them alone, and history records
// only the first write of a hold. Later ones, such as heartbeats, would displace other changes.
#pragma once

#include <string_view>

#include "messages/kv/kv.pb.h"
#include "storage/kv_history/pending_change.hpp"
#include "storage/kv_history/tables.hpp"

namespace troupe::storage {

// Whether the state is at kv_review_feature_level. Below it, commands apply as in 0.13.0.
bool has_kv_review(const transaction& txn);

bool is_held(const messages::KvEntry& entry);

// 0.13.0 neither tracks nor prunes a Kubernetes sync's lock, and may share the log until then.
bool is_ignored_at_level_9(const transaction& txn, std::string_view key);

// Clears `differs` of the writes that are not recorded, and sets it where such a hold ends.
void thin_held_writes(write_transaction& txn, const messages::KvTracking& tracking,
                      pending_kv_change::edits& edits);
void forget_held_keys(write_transaction& txn, const messages::KvTracking& tracking);

}  // namespace troupe::storage
