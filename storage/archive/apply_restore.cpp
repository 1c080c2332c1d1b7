// An operator's saved state takes the place of this one. Its rows are gathered in the other set of
// tables, a piece an entry, while the one in use goes on; the last step is one small commit. What a
// restore that was given up has left goes with the next one, or with old tombstones.
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "storage/acl/node_trust.hpp"
#include "storage/apply.hpp"
#include "storage/archive/commands.hpp"
#include "storage/archive/table_rows.hpp"
#include "storage/assembly/tables.hpp"
#include "storage/catalog/entity_indexes.hpp"
#include "storage/catalog/service_failover.hpp"
#include "storage/cluster/history_rows.hpp"
#include "storage/consul_snapshot/convert.hpp"
#include "storage/kv/kv_rows.hpp"
#include "storage/kv_history/record_change.hpp"
#include "storage/meta.hpp"
#include "storage/state_migration.hpp"

namespace troupe::storage {

using messages::CommandResult;
using messages::RestoreProgress;

namespace {

// How long certificates of the authority that was there are believed: longer than any of them lasts
// that a node comes by.
constexpr std::int64_t roots_kept_ns = std::int64_t{90} * 24 * 3600 * 1'000'000'000;

RestoreProgress progress_of(const transaction& txn) {
  RestoreProgress progress;
  const auto raw = txn.get_raw<meta_table>(meta_rows::restore);
  if (raw && !decode_value(*raw, progress))
    txn.fail_damaged(meta_table::name, meta_rows::restore);
  return progress;
}

void write_progress(apply_context& batch, RestoreProgress progress) {
  progress.set_last_entry(batch.entry_index());
  batch.txn().put<meta_table>(meta_rows::restore, progress.SerializeAsString());
}

void clear_other_tables(write_transaction& txn) {
  txn.change_tables();
  clear_tables(txn);
  txn.change_tables();
}

CommandResult begin_restore(apply_context& batch, const std::string& id,
                            const RestoreProgress& before) {
  if (before.id() == id)
    return done();
  clear_other_tables(batch.txn());
  RestoreProgress progress;
  progress.set_id(id);
  write_progress(batch, std::move(progress));
  return done();
}

// What LMDB would not append ends a server: it is refused before.
bool may_follow(const RestoreProgress& progress, std::size_t slot,
                const messages::StoredRows& rows) {
  if (slot < progress.slot())
    return false;
  std::string_view last = slot == progress.slot() ? progress.last_key() : std::string_view();
  for (const auto& row : rows.rows()) {
    if (row.key() <= last || !is_readable_row(slot, row.key(), row.value()))
      return false;
    last = row.key();
  }
  return !rows.rows().empty();
}

CommandResult take_rows(apply_context& batch, const messages::RestoreRows& piece,
                        RestoreProgress progress) {
  if (piece.number() < progress.pieces())
    return done();
  const auto slot = find_state_table(piece.rows().table());
  if (piece.number() > progress.pieces() || !slot || !may_follow(progress, *slot, piece.rows()))
    return refused("a snapshot chunk is out of order");
  batch.txn().change_tables();
  for (const auto& row : piece.rows().rows())
    batch.txn().append_stored(*slot, row.key(), row.value());
  batch.txn().change_tables();
  progress.set_pieces(progress.pieces() + 1);
  progress.set_slot(static_cast<std::uint32_t>(*slot));
  progress.set_last_key(piece.rows().rows().rbegin()->key());
  write_progress(batch, std::move(progress));
  return done();
}

std::vector<messages::CaRootSet> roots_in(const transaction& txn) {
  std::vector<messages::CaRootSet> roots;
  for (auto rows = txn.scan<ca_root_table>(); rows.next();)
    roots.push_back(rows.value());
  return roots;
}

// Services and nodes have certificates of the authority that was there. Without one in the saved
// state it stays as it is.
void keep_roots(apply_context& batch, const std::vector<messages::CaRootSet>& before,
                std::int64_t now_ns) {
  // After a migration, services have Consul's certificates. The leader then drops the new cluster's
  // own root, unless agents depend on it.
  const bool is_migration = batch.txn().erase<index_table>(index_names::converted);
  const auto restored = roots_in(batch.txn());
  const bool has_active = batch.txn().contains<ca_root_table>("active");
  for (auto root : before) {
    const auto& id = root.root().id();
    const bool is_there = std::any_of(restored.begin(), restored.end(),
                                      [&](const auto& one) { return one.root().id() == id; });
    if (is_there)
      continue;
    if (root.root().active() && !has_active) {
      batch.txn().put<ca_root_table>("active", root);
      continue;
    }
    if (root.root().active())
      root.mutable_root()->set_kept_until(is_migration ? now_ns : now_ns + roots_kept_ns);
    root.mutable_root()->set_active(false);
    root.mutable_root()->clear_private_key();
    batch.txn().put<ca_root_table>(ca_root_table::key_of_former(id), root);
  }
}

CommandResult finish_restore(apply_context& batch, const messages::RestoreFinish& last,
                             RestoreProgress progress) {
  if (progress.is_done())
    return done();
  if (progress.pieces() != last.pieces() || last.pieces() == 0)
    return refused("snapshot chunks are missing");
  const auto roots = roots_in(batch.txn());
  messages::AclNodeTrust trust;
  read_node_trust(batch.txn(), false, trust);
  clear_tables(batch.txn());
  batch.txn().change_tables();
  write_tables_in_use(batch.txn());
  batch.raise_indexes_above(last.index());
  keep_roots(batch, roots, last.now_ns());
  retain_node_restrictions(batch.txn(), trust);
  batch.replace_everything();
  record_claim(batch);
  migrate(batch.txn());
  if (!is_catalog_counted(batch.txn()))  // an older version has saved it
    count_catalog(batch.txn());
  record_earlier_failovers(batch);
  note_untracked_writes(batch.txn());
  forget_removals(batch, batch.log_index());
  record_kv_restore(batch, last.now_ns());
  progress.set_is_done(true);
  write_progress(batch, std::move(progress));
  return done();
}

}  // namespace

void apply_context::raise_indexes_above(std::uint64_t restored) {
  if (log_index_ <= restored) {
    index_lead_ += restored + 1 - log_index_;
    log_index_ = restored + 1;
    txn_.put<meta_table>(meta_rows::index_lead, number_key(index_lead_));
  }
}

void apply_context::replace_everything() {
  indexes_.clear();
  counts_.clear();
  bump(index_names::restored);
  changes_.touch_everything();
  changes_.lock_delays.clear();
}

CommandResult apply_restore(apply_context& batch, const messages::RestoreState& step) {
  auto progress = progress_of(batch.txn());
  if (step.id().empty())
    return refused("a restore ID is required");
  if (step.has_begin())
    return begin_restore(batch, step.id(), progress);
  if (progress.id() != step.id())
    return refused("another snapshot is being restored, or this restore was aborted");
  switch (step.step_case()) {
    case messages::RestoreState::kRows:
      return progress.is_done() ? done() : take_rows(batch, step.rows(), std::move(progress));
    case messages::RestoreState::kFinish:
      return finish_restore(batch, step.finish(), std::move(progress));
    case messages::RestoreState::kAbandon:
      if (!progress.is_done()) {
        clear_other_tables(batch.txn());
        batch.txn().erase<meta_table>(meta_rows::restore);
      }
      return done();
    default:
      return refused("the restore command has no step");
  }
}

// Unconditional: an index that was bumped earlier in this batch cannot be read yet.
CommandResult command_traits<messages::ClusterAdopt>::apply(apply_context& batch,
                                                            messages::ClusterAdopt& /*command*/) {
  batch.bump(index_names::restored);
  record_claim(batch);
  return done();
}

void forget_abandoned_restore(apply_context& batch, std::uint64_t up_to_entry) {
  const auto progress = progress_of(batch.txn());
  if (progress.id().empty() || progress.is_done() || progress.last_entry() > up_to_entry)
    return;
  clear_other_tables(batch.txn());
  batch.txn().erase<meta_table>(meta_rows::restore);
}

}  // namespace troupe::storage
