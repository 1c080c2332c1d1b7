#include "storage/kv_history/review_rows.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "messages/kv/kv_change.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/kv_history.hpp"
#include "storage/kv/kv_rows.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/commands.hpp"
#include "storage/kv_history/held_keys.hpp"
#include "storage/kv_history/record_change.hpp"

namespace troupe::storage {

using messages::KvApply;
using messages::KvScope;
using messages::KvShadow;
using messages::KvWatch;

namespace {

std::int64_t entry_time(const apply_context& batch) {
  return batch.written_at_ms() * 1'000'000;
}

bool has_lapsed(const KvWatch& watch, std::int64_t now_ns) {
  constexpr std::chrono::hours undone_age_max{1};
  return watch.is_undone() && std::chrono::nanoseconds(now_ns - watch.time()) > undone_age_max;
}

// `Table::key()` keeps the order of names, and `name_of` gives a row's.
template <class Table, class NameOf>
auto rows_in_scope(const transaction& txn, const KvScope& scope, NameOf name_of) {
  std::vector<typename Table::value> found;
  for (auto rows = txn.scan<Table>(Table::key(scope.name())); rows.next();) {
    if (auto row = rows.value(); messages::covers(scope, name_of(row)))
      found.push_back(std::move(row));
  }
  return found;
}

std::vector<KvWatch> watches_in(const transaction& txn, const KvScope& scope) {
  return rows_in_scope<kv_watch_table>(txn, scope,
                                       [](const KvWatch& each) { return each.scope().name(); });
}

void put_watch(apply_context& batch, KvWatch watch) {
  watch.set_time(entry_time(batch));
  batch.txn().put<kv_watch_table>(kv_watch_table::key(watch.scope().name()), watch);
}

void erase_watch(apply_context& batch, const KvWatch& watch) {
  batch.txn().erase<kv_watch_table>(kv_watch_table::key(watch.scope().name()));
}

// At the limit the oldest goes, so that no deployment is refused.
void trim_watches(apply_context& batch) {
  KvScope everything;
  everything.set_is_prefix(true);
  auto all = watches_in(batch.txn(), everything);
  std::ranges::sort(all, {}, &KvWatch::index);
  auto left = all.size();
  const auto drop = [&](const KvWatch& each) {
    erase_watch(batch, each);
    --left;
  };
  for (const auto& each : all) {
    if (has_lapsed(each, entry_time(batch)))
      drop(each);
  }
  if (left > messages::limits::kv_watches_max) {
    messages::limit_reached<"kv_watches_max">();
    drop(all.front());
  }
}

bool undoes(const KvApply& change, const KvWatch& watch) {
  return change.undo_of() == watch.index() ||
         (change.rollback_to() != 0 && change.rollback_to() < watch.index()) ||
         (change.watch().is_undone() && change.watch().index() == watch.index() &&
          change.scope().name() == watch.scope().name());
}

void record_watch(apply_context& batch, const KvApply& change, const messages::KvPlan& plan) {
  if (messages::is_rollback(change) || change.watch().is_undone()) {
    for (auto& each : watches_in(batch.txn(), change.scope())) {
      if (!each.is_undone() && undoes(change, each)) {
        each.set_is_undone(true);
        put_watch(batch, std::move(each));
      }
    }
  }
  if (!change.has_watch() || change.watch().is_undone() || plan.differences().empty())
    return;
  auto watch = change.watch();
  *watch.mutable_scope() = change.scope();
  watch.set_index(batch.log_index());
  put_watch(batch, std::move(watch));
  trim_watches(batch);
}

void resolve_watches(apply_context& batch, const messages::KvResolve& command,
                     messages::KvResolved& out) {
  for (const auto& each : watches_in(batch.txn(), command.scope())) {
    if (command.change() != 0 &&
        (each.index() != command.change() || each.scope().name() != command.scope().name()))
      continue;
    erase_watch(batch, each);
    out.add_changes(each.index());
  }
}

void resolve_shadows(apply_context& batch, const messages::KvResolve& command,
                     messages::KvResolved& out) {
  const auto all = rows_in_scope<kv_shadow_table>(batch.txn(), command.scope(),
                                                  [](const KvShadow& each) { return each.key(); });
  out.set_key_count(all.size());
  for (const auto& each : all) {
    if (std::cmp_less(out.keys_size(), messages::limits::kv_history_listed_keys_max))
      *out.add_keys() = each;
    forget_shadow(batch, each.key());
    // The replicator's next comparison then brings the source's value, with no gap for readers.
    const auto entry = batch.txn().get<kv_table>(kv_table::key(each.key()));
    if (!command.reverts() || !entry)
      continue;
    auto replica = *entry;
    replica.set_origin(each.origin());
    put_kv(batch, entry, replica);
  }
}

}  // namespace

std::optional<KvWatch> read_watch(const transaction& txn, const KvScope& scope,
                                  std::int64_t now_ns) {
  auto watch = txn.get<kv_watch_table>(kv_watch_table::key(scope.name()));
  return watch && !has_lapsed(*watch, now_ns) ? watch : std::nullopt;
}

void record_review(apply_context& batch, const KvApply& change, const messages::KvPlan& plan) {
  if (!has_kv_review(batch.txn()))
    return;
  record_watch(batch, change, plan);
  for (const auto& each : plan.differences()) {
    if (each.replica_of().empty() || !each.has_after() || !each.after().origin().empty())
      continue;
    KvShadow shadow;
    shadow.set_key(each.key());
    shadow.set_origin(each.replica_of());
    *shadow.mutable_scope() = change.scope();
    batch.txn().put<kv_shadow_table>(kv_shadow_table::key(each.key()), shadow);
    batch.bump(index_names::kv_shadows);
  }
}

void forget_shadow(apply_context& batch, std::string_view key) {
  auto& txn = batch.txn();
  if (!txn.has_rows(kv_shadow_table::slot) ||
      !txn.contains<kv_shadow_table>(kv_shadow_table::key(key)))
    return;
  txn.erase<kv_shadow_table>(kv_shadow_table::key(key));
  batch.bump(index_names::kv_shadows);
}

messages::CommandResult command_traits<messages::KvResolve>::apply(apply_context& batch,
                                                                   messages::KvResolve& command) {
  auto outcome = done();
  auto& resolved = *outcome.mutable_kv_resolved();
  if (!command.reverts())
    resolve_watches(batch, command, resolved);
  if (command.change() != 0)
    return outcome;
  resolve_shadows(batch, command, resolved);
  if (resolved.key_count() > 0 || !resolved.changes().empty())
    note_kv_action(batch, command.scope().name(), command.reverts() ? "reverted" : "accepted");
  return outcome;
}

}  // namespace troupe::storage
