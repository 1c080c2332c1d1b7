#include "storage/kv_history/tracking_rows.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "messages/go_compat/go_quote.hpp"
#include "messages/limits/kv_history.hpp"
#include "storage/kv_history/held_keys.hpp"

namespace troupe::storage {

using messages::KvChange;
using messages::KvTracking;

std::optional<std::string_view> tracked_prefix_of(const transaction& txn, std::string_view name) {
  if (!txn.has_rows(kv_tracked_table::slot) || is_ignored_at_level_9(txn, name))
    return std::nullopt;
  name = name.substr(0, messages::limits::kv_tracked_prefix_bytes_max);
  for (std::size_t length = 0;; ++length) {
    if (txn.contains<kv_tracked_table>(kv_tracked_table::key(name.substr(0, length))))
      return name.substr(0, length);
    length = name.find('/', length);
    if (length == std::string_view::npos)
      return std::nullopt;
  }
}

messages::result<KvTracking> tracking_of(const transaction& txn, const std::string& name) {
  const auto prefix = tracked_prefix_of(txn, name);
  if (auto found =
          prefix ? txn.get<kv_tracked_table>(kv_tracked_table::key(*prefix)) : std::nullopt)
    return *std::move(found);
  return messages::failure{
      messages::errc::conflict,
      messages::go_quote(name) +
          " has no history, because it is not under a tracked prefix: see `troupe kv track`",
      messages::reasons::not_tracked};
}

KvChange change_header(const transaction& txn, const KvTracking& tracking, std::uint64_t number) {
  const auto key = kv_history_table::key(tracking, number);
  auto row = txn.get<kv_history_table>(key);
  if (row)
    return std::move(*row->mutable_change());
  if (!txn.has_stopped())
    txn.fail_damaged(kv_history_table::name, key);
  return {};
}

void drop_changes(write_transaction& txn, KvTracking& tracking,
                  const std::function<bool(const KvChange&)>& is_dropped) {
  std::vector<std::string> keys;
  while (tracking.changes() > 0 && !txn.failed()) {
    const auto oldest = change_header(txn, tracking, tracking.first());
    if (!is_dropped(oldest))
      return;
    keys.clear();
    for (auto rows = txn.scan<kv_history_table>(kv_history_table::key(tracking, tracking.first()));
         rows.next();)
      keys.emplace_back(rows.key());
    for (const auto& key : keys)
      txn.erase<kv_history_table>(key);
    tracking.set_first(tracking.first() + 1);
    tracking.set_changes(tracking.changes() - 1);
    tracking.set_bytes(tracking.bytes() - oldest.bytes());
    tracking.set_kept_from(oldest.index());
  }
}

void trim_to_max_bytes(write_transaction& txn, KvTracking& tracking) {
  if (tracking.bytes() > tracking.max_bytes())
    drop_changes(txn, tracking, [&](const KvChange& oldest) {
      return tracking.bytes() - oldest.bytes() >= tracking.max_bytes();
    });
}

void put_tracking(apply_context& batch, const KvTracking& tracking) {
  batch.txn().put<kv_tracked_table>(kv_tracked_table::key(tracking.prefix()), tracking);
  touch_kv_history(batch);
}

void touch_kv_history(apply_context& batch) {
  batch.bump(index_names::kv_history);
  batch.touch(topics::kv_history);
}

std::int64_t next_history_trim(const transaction& txn) {
  using namespace std::chrono_literals;
  std::int64_t next = 0;
  for (auto rows = txn.scan<kv_tracked_table>(); rows.next();) {
    const auto tracking = rows.value();
    if (tracking.changes() == 0)
      continue;
    // With this delay, one log entry drops many changes of a busy prefix.
    const auto delay = std::clamp<std::chrono::nanoseconds>(
        std::chrono::nanoseconds(tracking.max_age() / 100), 1s, 1min);
    const auto due =
        change_header(txn, tracking, tracking.first()).time() + tracking.max_age() + delay.count();
    next = next == 0 ? due : std::min(next, due);
  }
  return next;
}

std::vector<messages::KvTrackingWrite> oversized_history_purges(const transaction& txn) {
  std::vector<messages::KvTrackingWrite> purges;
  for (auto rows = txn.scan<kv_tracked_table>(); rows.next();) {
    const auto tracking = rows.value();
    if (!is_oversized(tracking))
      continue;
    auto& purge = purges.emplace_back();
    purge.set_verb(messages::KvTrackingWrite::PURGE);
    purge.set_prefix(tracking.prefix());
    purge.set_before(change_header(txn, tracking, tracking.first()).index());
  }
  return purges;
}

}  // namespace troupe::storage
