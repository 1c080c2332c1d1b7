#include "storage/kv_history/held_keys.hpp"

#include <string>

#include "messages/catalog/kubernetes_sync.hpp"
#include "messages/kv/kv_change.hpp"
#include "storage/meta.hpp"

namespace troupe::storage {

bool has_kv_review(const transaction& txn) {
  return meta_number(txn, meta_rows::format) >= state_format_at(messages::kv_review_feature_level);
}

bool is_held(const messages::KvEntry& entry) {
  return !entry.session().empty() || entry.flags() == messages::semaphore_flags;
}

bool is_ignored_at_level_9(const transaction& txn, std::string_view key) {
  return !messages::kubernetes_sync::node_of_lock(key).empty() && !has_kv_review(txn);
}

void thin_held_writes(write_transaction& txn, const messages::KvTracking& tracking,
                      pending_kv_change::edits& edits) {
  for (auto& [key, edit] : edits) {
    if (!edit.before || !edit.before->is_held)
      continue;
    const auto mark = kv_history_table::key(tracking, kv_history_table::held_keys, key);
    if (txn.contains<kv_history_table>(mark)) {
      edit.before = {.value = {}, .is_held = true, .is_unknown = true};
      edit.differs = !edit.is_held;
      if (!edit.is_held)
        txn.erase<kv_history_table>(mark);
    } else if (edit.is_held && edit.differs) {
      messages::KvHistoryRow row;
      row.set_key(key);
      row.mutable_before()->set_unknown(std::string(messages::kv_skip_reasons::held));
      txn.put<kv_history_table>(mark, row);
    }
  }
}

void forget_held_keys(write_transaction& txn, const messages::KvTracking& tracking) {
  txn.erase_rows(kv_history_table::slot,
                 kv_history_table::key(tracking, kv_history_table::held_keys), {},
                 [](const whole_row& /*row*/) { return row_verdict::erase; });
}

}  // namespace troupe::storage
