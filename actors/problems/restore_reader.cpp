#include "actors/problems/restore_reader.hpp"

#include "actors/cluster/condition_kinds.hpp"
#include "messages/cluster/restore.pb.h"
#include "storage/acl/tables.hpp"
#include "storage/cluster/history_rows.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/data_dir/snapshot_import.hpp"
#include "storage/meta.hpp"

namespace troupe::actors::problems {

namespace {

constexpr auto restore_notice = 1h;

// The claim dates a restore until an adoption or a recovery replaces it.
bool is_restore_the_last_claim(const storage::transaction& txn, m::history_id history) {
  namespace rows = storage::meta_rows;
  m::RestoreProgress restore;
  const auto raw = txn.get_raw<storage::meta_table>(rows::restore);
  if (!raw || !storage::decode_value(*raw, restore) || !restore.is_done() ||
      restore.id() == storage::migration_restore_id)
    return false;
  // An adoption raises this index too.
  const auto restored = txn.get<storage::index_table>(storage::index_names::restored).value_or(0);
  const bool may_be_recovered_since =
      history.generation != 0 &&
      storage::meta_number(txn, rows::configuration_index) > restore.last_entry();
  return restored <= restore.last_entry() + storage::meta_number(txn, rows::index_lead) &&
         !may_be_recovered_since;
}

bool has_tokens_or_intentions(const storage::transaction& txn) {
  using storage::config_entry_table;
  return txn.has_rows(storage::acl_token_table::slot) ||
         txn.scan<config_entry_table>(config_entry_table::of_kind("service-intentions")).next();
}

}  // namespace

std::vector<condition> restore_conditions(const storage::environment& state, m::history_id history,
                                          const std::string& datacenter, unix_time now) {
  const auto txn = storage::read_transaction::open(state);
  if (!txn || !is_restore_the_last_claim(*txn, history))
    return {};
  const std::chrono::milliseconds restored_at(storage::read_history_facts(*txn).claim);
  if (now - restored_at >= restore_notice || !has_tokens_or_intentions(*txn))
    return {};
  return {{.kind = condition_kinds::rollback,
           .subject = "restore",
           .title = "Datacenter " + datacenter + " was restored from a snapshot",
           .cause = "Tokens and intentions that were revoked after the snapshot are valid again",
           .argument = datacenter}};
}

}  // namespace troupe::actors::problems
