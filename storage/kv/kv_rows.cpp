#include "storage/kv/kv_rows.hpp"

#include <algorithm>

#include "storage/kv/kv_folders.hpp"
#include "storage/kv/kv_row_summary.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/record_change.hpp"
#include "storage/kv_history/review_rows.hpp"
#include "storage/kv_quota/quota_rows.hpp"

namespace troupe::storage {

using messages::KvEntry;

namespace {

bool same_content(const KvEntry& a, const KvEntry& b) {
  return a.lock_index() == b.lock_index() && a.flags() == b.flags() && a.value() == b.value() &&
         a.session() == b.session() && a.origin() == b.origin() && a.expires_at() == b.expires_at();
}

void drop_from_session(apply_context& batch, const KvEntry& row) {
  if (!row.session().empty())
    batch.txn().erase<kv_by_session_table>(kv_by_session_table::key(row.session(), row.key()));
}

void drop_from_ends(apply_context& batch, const KvEntry& row) {
  if (row.expires_at() != 0)
    batch.txn().erase<kv_by_end_table>(kv_by_end_table::key(row.expires_at(), row.key()));
}

kv_usage row_usage(const KvEntry& row) {
  return {.bytes = std::ssize(row.key()) + std::ssize(row.value()), .keys = 1};
}

}  // namespace

void put_kv(apply_context& batch, const std::optional<KvEntry>& existing, KvEntry& wanted) {
  const bool is_equal = existing && same_content(*existing, wanted);
  wanted.set_create_index(existing ? existing->create_index() : batch.log_index());
  wanted.set_modify_index(is_equal ? existing->modify_index() : batch.log_index());
  if (!is_equal)
    store_kv_row(batch, existing, wanted);
}

void store_kv_row(apply_context& batch, const std::optional<KvEntry>& existing,
                  const KvEntry& wanted) {
  note_kv_edit(batch, wanted.key(), &wanted);
  if (!wanted.origin().empty())
    forget_shadow(batch, wanted.key());
  auto& txn = batch.txn();
  count_kv_usage(txn, wanted.key(),
                 row_usage(wanted) - (existing ? row_usage(*existing) : kv_usage{}));
  auto stored = wanted.SerializeAsString();
  txn.put_raw(kv_table::slot, kv_table::key(wanted.key()), stored);
  batch.tell_key(wanted.key(), std::move(stored));
  note_written_key(txn, wanted.key(), batch.log_index());
  const std::string held_by = existing ? existing->session() : std::string();
  if (held_by != wanted.session()) {
    if (existing)
      drop_from_session(batch, *existing);
    if (!wanted.session().empty())
      txn.put<kv_by_session_table>(kv_by_session_table::key(wanted.session(), wanted.key()), {});
  }
  if (existing)
    drop_from_ends(batch, *existing);
  if (wanted.expires_at() != 0) {
    txn.put<kv_by_end_table>(kv_by_end_table::key(wanted.expires_at(), wanted.key()),
                             wanted.modify_index());
    batch.touch(topics::key_ends);
  }
  batch.bump(index_names::kv);
  batch.touch(topics::kv(wanted.key()));
}

void drop_kv_rows(apply_context& batch, std::string_view prefix) {
  const bool has_history = has_history_under(batch, prefix);
  const bool has_shadows = batch.txn().has_rows(kv_shadow_table::slot);
  kv_usage removed;
  KvEntry indexed;
  batch.txn().erase_rows(kv_table::slot, prefix, {}, [&](const whole_row& stored) {
    const auto row = summarize_kv_row(stored.value);
    removed += {.bytes = static_cast<std::int64_t>(row.bytes), .keys = 1};
    if (has_history)
      note_kv_edit(batch, stored.key, nullptr);
    const auto shadowing = has_shadows ? std::string(stored.key) : std::string();
    if (!row.session.empty() || row.expires_at != 0) {
      indexed.set_key(std::string(stored.key));
      indexed.set_session(std::string(row.session));
      indexed.set_expires_at(row.expires_at);
      drop_from_session(batch, indexed);
      drop_from_ends(batch, indexed);
    }
    if (has_shadows)
      forget_shadow(batch, shadowing);
    return row_verdict::erase;
  });
  count_removed_tree(batch.txn(), prefix, removed);
}

void erase_kv(apply_context& batch, const KvEntry& existing) {
  note_kv_edit(batch, existing.key(), nullptr);
  forget_shadow(batch, existing.key());
  batch.txn().erase<kv_table>(kv_table::key(existing.key()));
  drop_from_session(batch, existing);
  drop_from_ends(batch, existing);
  count_kv_usage(batch.txn(), existing.key(), kv_usage{} - row_usage(existing));
  note_removed_key(batch.txn(), existing.key(), batch.log_index());
  leave_tombstone(batch, existing.key());
  batch.bump(index_names::kv);
  batch.touch(topics::kv(existing.key()));
  batch.tell_key(existing.key(), {});
}

void leave_tombstone(apply_context& batch, std::string_view key) {
  forget_removals(batch, 0);
  batch.txn().put<kv_tombstone_table>(kv_tombstone_table::key(key), batch.log_index());
  batch.bump(index_names::tombstones);
}

// What a version before 0.5.0 has forgotten is not known: it may be all that it applied.
void forget_removals(apply_context& batch, std::uint64_t up_to) {
  auto& txn = batch.txn();
  const auto known = txn.get<index_table>(index_names::forgotten_removals);
  const auto now = std::max(up_to, known.value_or(batch.log_index() - 1));
  if (now != known)
    txn.put<index_table>(index_names::forgotten_removals, now);
}

}  // namespace troupe::storage
