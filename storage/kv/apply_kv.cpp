// The key/value store's commands. An equal write keeps its modify index and wakes nobody; a delete
// leaves a tombstone, so that the index of a prefix never falls back.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <vector>

#include "messages/go_compat/go_quote.hpp"
#include "messages/limits/kv.hpp"
#include "storage/kv/commands.hpp"
#include "storage/kv/kv_folders.hpp"
#include "storage/kv/kv_rows.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/record_change.hpp"
#include "storage/session/tables.hpp"

namespace troupe::storage {

using messages::CommandResult;
using messages::KvEntry;
using messages::KvWrite;

namespace {

// Unix time in nanoseconds. A leader before 0.5.0 does not say when it wrote an entry: then there
// is no end.
std::int64_t expiry_time(const apply_context& batch, std::int64_t ttl) {
  constexpr std::int64_t ns_per_ms = 1'000'000;
  constexpr std::chrono::nanoseconds ttl_max = messages::limits::kv_ttl_max;
  constexpr std::int64_t written_at_max = (INT64_MAX - ttl_max.count()) / ns_per_ms;
  const auto written_at = batch.written_at_ms();
  if (ttl <= 0 || written_at <= 0 || written_at > written_at_max)
    return 0;
  return written_at * ns_per_ms + std::min(ttl, ttl_max.count());
}

// The row that a write asks for. Its lock is for the verb to decide.
KvEntry& wanted_row(const apply_context& batch, KvWrite& write) {
  KvEntry& wanted = *write.mutable_entry();
  wanted.set_expires_at(expiry_time(batch, write.ttl()));
  return wanted;
}

// A plain write keeps the holder of a lock and zeroes its count.
void set(apply_context& batch, const std::optional<KvEntry>& existing, KvWrite& write) {
  KvEntry& wanted = wanted_row(batch, write);
  wanted.set_lock_index(0);
  wanted.set_session(existing ? existing->session() : std::string());
  put_kv(batch, existing, wanted);
}

CommandResult compare_and_set(apply_context& batch, const std::optional<KvEntry>& existing,
                              KvWrite& write) {
  const std::uint64_t current = existing ? existing->modify_index() : 0;
  if (write.entry().modify_index() != current)
    return done(false);
  set(batch, existing, write);
  return done();
}

CommandResult compare_and_delete(apply_context& batch, const std::optional<KvEntry>& existing,
                                 const KvEntry& entry) {
  if (!existing)
    return done();
  if (existing->modify_index() != entry.modify_index())
    return done(false);
  erase_kv(batch, *existing);
  return done();
}

CommandResult unlock(apply_context& batch, const std::optional<KvEntry>& existing, KvWrite& write) {
  const auto& session = write.entry().session();
  if (session.empty())
    return refused("missing session");
  if (!existing || existing->session() != session)
    return done(false);
  KvEntry& wanted = wanted_row(batch, write);
  wanted.set_lock_index(existing->lock_index());
  wanted.clear_session();
  put_kv(batch, existing, wanted);
  return done();
}

// Which keys went can be told later, unless they are very many: then one tombstone stands for all.
CommandResult delete_tree(apply_context& batch, std::string_view prefix) {
  std::vector<std::string> keys;
  for (auto rows = batch.txn().scan<kv_table>(prefix);
       keys.size() <= kv_topics_per_tree_max && rows.next();)
    keys.emplace_back(rows.key());
  if (keys.empty())
    return done();
  note_tree_delete(batch, prefix);
  if (keys.size() <= kv_topics_per_tree_max) {
    for (const auto& key : keys) {
      if (const auto row = batch.txn().get<kv_table>(kv_table::key(key)))
        erase_kv(batch, *row);
    }
    return done();
  }
  drop_kv_rows(batch, prefix);
  note_removed_tree(batch.txn(), prefix, batch.log_index());
  batch.touch_subtree(topics::kv(prefix));
  if (!prefix.empty())
    leave_tombstone(batch, prefix);
  forget_removals(batch, batch.log_index());
  batch.bump(index_names::kv);
  return done();
}

// Whether a lock delay stands against it was decided before the log, on the leader's clock.
CommandResult lock(apply_context& batch, const std::optional<KvEntry>& existing, KvWrite& write) {
  const auto& session = write.entry().session();
  if (session.empty())
    return refused("missing session");
  if (!batch.txn().contains<session_table>(session_table::key(session)))
    return refused("invalid session " + messages::go_quote(session));
  KvEntry& wanted = wanted_row(batch, write);
  if (existing && !existing->session().empty()) {
    if (existing->session() != session)
      return done(false);
    wanted.set_lock_index(existing->lock_index());
  } else {
    wanted.set_lock_index(existing ? existing->lock_index() + 1 : 1);
  }
  put_kv(batch, existing, wanted);
  return done();
}

}  // namespace

CommandResult apply_kv(apply_context& batch, KvWrite& write) {
  const KvEntry& entry = write.entry();
  if (write.verb() == KvWrite::DELETE_TREE)
    return delete_tree(batch, entry.key());
  if (entry.key().empty())
    return refused("Must provide key");
  const auto existing = batch.txn().get<kv_table>(kv_table::key(entry.key()));
  switch (write.verb()) {
    case KvWrite::SET:
      set(batch, existing, write);
      return done();
    case KvWrite::CAS:
      return compare_and_set(batch, existing, write);
    case KvWrite::DELETE:
      if (existing)
        erase_kv(batch, *existing);
      return done();
    case KvWrite::DELETE_CAS:
      return compare_and_delete(batch, existing, entry);
    case KvWrite::LOCK:
      return lock(batch, existing, write);
    case KvWrite::UNLOCK:
      return unlock(batch, existing, write);
    default:  // DELETE_TREE above; a verb of a newer version was caught by state_machine
      return refused("unknown KV operation");
  }
}

CommandResult apply_reap(apply_context& batch, const messages::ReapTombstones& reap) {
  std::uint64_t last = 0;
  for (auto rows = batch.txn().scan<kv_tombstone_table>(); rows.next();) {
    if (rows.value() <= reap.up_to_index())
      last = std::max(last, rows.value());
  }
  forget_removals(batch, last);
  if (tombstone_reap rest{.up_to_index = last}; rest.erase_some(batch.txn()))
    batch.unfinished_reap() = std::move(rest);
  return done();
}

}  // namespace troupe::storage
