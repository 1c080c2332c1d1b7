#include "storage/kv_history/record_change.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "messages/kv/kv_change.hpp"
#include "messages/kv/quota_feature.hpp"
#include "messages/limits/kv_history.hpp"
#include "messages/text/utf8.hpp"
#include "storage/acl/read_acl.hpp"
#include "storage/kv/kv_row_summary.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/held_keys.hpp"
#include "storage/kv_history/tracking_rows.hpp"
#include "storage/meta.hpp"
#include "storage/timeline/timeline_rows.hpp"

namespace troupe::storage {

using messages::KvChange;
using messages::KvHistoryRow;
using messages::KvTracking;

namespace {

// About what LMDB needs for a row beside its content.
constexpr std::uint64_t history_row_overhead = 64;

messages::KvValue stored_value(kv_content content) {
  messages::KvValue value;
  value.set_value(std::move(content.value));
  value.set_flags(content.flags);
  value.set_expires_at(content.expires_at);
  value.set_origin(std::move(content.origin));
  value.set_is_held(content.is_held);
  if (content.is_unknown)
    value.set_unknown(std::string(messages::kv_skip_reasons::held));
  return value;
}

void append_change(apply_context& batch, KvTracking& tracking, KvChange change,
                   pending_kv_change::edits& edits) {
  auto& txn = batch.txn();
  const auto number = end_number(tracking);
  auto bytes = history_row_overhead + change.description().size() + change.accessor_id().size() +
               change.message().size();
  for (const auto& [key, edit] : edits)
    bytes += history_row_overhead + 2 * key.size() + (edit.before ? edit.before->value.size() : 0);
  change.set_bytes(bytes);
  KvHistoryRow header;
  *header.mutable_change() = std::move(change);
  txn.put<kv_history_table>(kv_history_table::key(tracking, number), header);
  for (auto& [key, edit] : edits) {
    KvHistoryRow row;
    row.set_key(key);  // for `snapshot decode`, which shows no table keys
    row.set_is_deleted(!edit.exists);
    if (edit.before)
      *row.mutable_before() = stored_value(*std::move(edit.before));
    txn.put<kv_history_table>(kv_history_table::key(tracking, number, key), row);
  }
  if (tracking.changes() == 0)  // the leader now has something to trim by age
    batch.touch(topics::key_ends);
  tracking.set_changes(tracking.changes() + 1);
  tracking.set_bytes(tracking.bytes() + bytes);
  trim_to_max_bytes(txn, tracking);
  if (bytes > tracking.max_bytes())  // the leader may need the space
    batch.touch(topics::key_ends);
  put_tracking(batch, tracking);
}

// The key if there is only one, or else the deepest folder that has all.
std::string common_name(const KvTracking& tracking, const pending_kv_change::edits& edits) {
  const auto& first = edits.begin()->first;
  std::string name(first.begin(), std::ranges::mismatch(first, edits.rbegin()->first).in1);
  if (edits.size() > 1)
    name.resize(name.rfind('/') + 1);
  const bool fits = name.size() <= messages::limits::kv_tracked_prefix_bytes_max;
  return fits && messages::is_utf8(name) ? name : tracking.prefix();
}

// A token bucket in one number. Returns how many entries were left before this one.
std::int64_t take_timeline_entry(KvTracking& tracking, std::int64_t now_ms) {
  constexpr auto interval =
      std::chrono::milliseconds(messages::limits::kv_timeline_interval).count();
  const auto used = std::clamp(tracking.timeline_used_ms(),
                               now_ms - messages::limits::kv_timeline_burst * interval, now_ms);
  const auto left = (now_ms - used) / interval;
  tracking.set_timeline_used_ms(left > 0 ? used + interval : used);
  return left;
}

void add_to_timeline(apply_context& batch, KvTracking& tracking, const KvChange& change,
                     const pending_kv_change::edits& edits) {
  namespace kinds = messages::kv_change_kinds;
  const bool is_limited = change.kind() != kinds::apply && change.kind() != kinds::rollback;
  const auto left = is_limited ? take_timeline_entry(tracking, batch.written_at_ms()) : INT64_MAX;
  if (left == 0)
    return;
  const auto& first = edits.begin()->second;
  std::string text = edits.size() > 1
                         ? fmt::format("{} keys changed", edits.size())
                         : std::string("1 key ") +
                               messages::kv_action_name(first.before.has_value(), first.exists);
  if (!change.accessor_id().empty())
    text += " by " + messages::author_text(change);
  if (left == 1)
    text += "; see `troupe kv history` for the next writes";
  if (!change.message().empty())
    text += ": " + change.message();
  note_kv_event(batch, common_name(tracking, edits), change.kind(), text);
}

bool overlap(std::string_view one, std::string_view other) {
  return one.starts_with(other) || other.starts_with(one);
}

void restart_history(apply_context& batch, const std::string& prefix) {
  auto tracking = batch.txn().get<kv_tracked_table>(kv_tracked_table::key(prefix));
  if (!tracking)
    return;
  drop_changes(batch.txn(), *tracking, [](const KvChange& /*each*/) { return true; });
  forget_held_keys(batch.txn(), *tracking);
  tracking->set_kept_from(batch.log_index());
  put_tracking(batch, *tracking);
  note_kv_event(batch, prefix, "purged", "A deleted tree was larger than the history may be");
}

// The index, time and author of the current log entry.
KvChange current_change(apply_context& batch) {
  constexpr std::size_t description_bytes_max = 256;
  const auto& pending = batch.kv_change();
  KvChange change;
  change.set_index(batch.log_index());
  change.set_time(batch.written_at_ms() * 1'000'000);
  change.set_kind(pending.kind.empty() ? std::string(messages::kv_change_kinds::write)
                                       : pending.kind);
  change.set_message(pending.message);
  change.set_rollback_to(pending.rollback_to);
  change.set_undo_of(pending.undo_of);
  change.set_accessor_id(pending.accessor_id);
  if (pending.accessor_id.empty())
    return change;
  if (const auto token = find_acl_token(batch.txn(), pending.accessor_id))
    change.set_description(
        std::string(messages::utf8_front(token->description(), description_bytes_max)));
  return change;
}

}  // namespace

void note_kv_action(apply_context& batch, std::string_view name, std::string_view event) {
  const auto author = messages::author_text(current_change(batch));
  note_kv_event(batch,
                messages::to_valid_utf8(
                    messages::utf8_front(name, messages::limits::kv_tracked_prefix_bytes_max)),
                event, author.empty() ? "" : "by " + author);
}

void note_kv_edit(apply_context& batch, std::string_view key, const messages::KvEntry* after) {
  const auto prefix = tracked_prefix_of(batch.txn(), key);
  if (!prefix || batch.kv_change().too_large.contains(*prefix))
    return;
  const auto [place, is_first] =
      batch.kv_change().by_prefix[std::string(*prefix)].try_emplace(std::string(key));
  auto& edit = place->second;
  if (auto row = is_first ? batch.txn().get<kv_table>(kv_table::key(key)) : std::nullopt) {
    edit.before = {std::move(*row->mutable_value()), row->flags(), row->expires_at()};
    if ((is_held(*row) || !row->origin().empty()) && has_kv_review(batch.txn())) {
      edit.before->origin = row->origin();
      edit.before->is_held = is_held(*row);
    }
  }
  edit.exists = after != nullptr;
  edit.is_held = edit.exists && is_held(*after);
  edit.differs = edit.before && edit.exists
                     ? edit.before->value != after->value() || edit.before->flags != after->flags()
                     : edit.before.has_value() != edit.exists;
}

void note_tree_delete(apply_context& batch, std::string_view prefix) {
  const auto& txn = batch.txn();
  if (meta_number(txn, meta_rows::format) < state_format_at(messages::quota_feature_level))
    return;
  for (auto all = txn.scan<kv_tracked_table>(); all.next();) {
    const auto tracking = all.value();
    if (!overlap(tracking.prefix(), prefix))
      continue;
    const auto bytes_max = std::max(tracking.max_bytes(), messages::limits::kv_change_bytes_max);
    std::uint64_t bytes = 0;
    for (auto rows = txn.scan<kv_table>(std::max<std::string_view>(tracking.prefix(), prefix));
         bytes <= bytes_max && rows.next();)
      bytes += history_row_overhead + rows.key().size() + summarize_kv_row(rows.raw()).bytes;
    if (bytes > bytes_max)
      batch.kv_change().too_large.insert(tracking.prefix());
  }
}

bool has_history_under(apply_context& batch, std::string_view prefix) {
  for (auto rows = batch.txn().scan<kv_tracked_table>(); rows.next();) {
    const auto tracked = rows.value().prefix();
    if (overlap(tracked, prefix) && !batch.kv_change().too_large.contains(tracked))
      return true;
  }
  return false;
}

void record_kv_change(apply_context& batch) {
  for (const auto& prefix : batch.kv_change().too_large) {
    batch.kv_change().by_prefix.erase(prefix);
    restart_history(batch, prefix);
  }
  for (auto& [prefix, edits] : batch.kv_change().by_prefix) {
    auto tracking = batch.txn().get<kv_tracked_table>(kv_tracked_table::key(prefix));
    if (!tracking)
      continue;
    thin_held_writes(batch.txn(), *tracking, edits);
    std::erase_if(edits, [](const auto& each) { return !each.second.differs; });
    if (edits.empty())
      continue;
    auto change = current_change(batch);
    add_to_timeline(batch, *tracking, change, edits);
    append_change(batch, *tracking, std::move(change), edits);
  }
  batch.kv_change() = {};
}

void record_kv_restore(apply_context& batch, std::int64_t now_ns) {
  auto& txn = batch.txn();
  std::vector<KvTracking> all;
  for (auto rows = txn.scan<kv_tracked_table>(); rows.next();)
    all.push_back(rows.value());
  if (all.empty())
    return;
  auto change = current_change(batch);
  change.set_kind(std::string(messages::kv_change_kinds::restore));
  change.set_time(now_ns);
  // The snapshot's state held at least until the last of these.
  for (const auto& name : {index_names::kv, index_names::kv_history, index_names::restored})
    change.set_gap_after(std::max(change.gap_after(), txn.get<index_table>(name).value_or(0)));
  for (pending_kv_change::edits none; auto& tracking : all)
    append_change(batch, tracking, change, none);
}

}  // namespace troupe::storage
