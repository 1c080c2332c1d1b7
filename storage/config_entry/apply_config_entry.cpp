// The commands of configuration entries. Each entry was validated before the log; conflicts
// between entries are found here, where no other write can come between.
#include <utility>

#include "messages/config_entry/definition.hpp"
#include "storage/apply.hpp"
#include "storage/catalog/virtual_ips.hpp"
#include "storage/config_entry/access_change.hpp"
#include "storage/config_entry/apply_gateway_entry.hpp"
#include "storage/config_entry/commands.hpp"
#include "storage/config_entry/entry_links.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/meta.hpp"

namespace troupe::storage {

using messages::CommandResult;
using messages::ConfigEntry;
namespace config_entries = messages::config_entries;

// The index stays that of the whole table, as in Consul.
void touch_config_entries(apply_context& batch, std::string_view kind, std::string_view name) {
  batch.bump(index_names::config_entries);
  batch.touch(topics::config_entries);
  batch.touch(topics::config_entries_of(kind));
  batch.touch(topics::config_entry(kind, name));
}

namespace {

// A wildcard is no service, but 0.10.0 gave a resolver of that name an address.
bool has_virtual_ip(const ConfigEntry& entry) {
  const auto* kind = config_entries::find_kind(entry);
  return kind != nullptr && kind->has_virtual_ip &&
         (entry.has_service_resolver() || config_entries::name_of(entry) != "*");
}

// 0.10.0 ignores `check_chains`, so the flag counts only where the log holds a command that
// 0.10.0 stops at: this one, an earlier checked one, or the one that set the cluster ID.
template <class Command>
bool is_checked(const transaction& txn, const Command& command, const ConfigEntry& entry) {
  constexpr unsigned first_level_with_checks = 7;
  return command.check_chains() &&
         (config_entries::feature_level_of(entry) >= first_level_with_checks ||
          has_entry_links(txn) || meta_number(txn, meta_rows::cluster_id) != 0);
}

template <class Command>
bool is_as_expected(const Command& command, const std::optional<ConfigEntry>& before) {
  return !command.has_cas() ||
         command.cas() == (before ? config_entries::indexes_of(*before).modified : 0);
}

}  // namespace

void put_config_entry(apply_context& batch, const ConfigEntry* before, const ConfigEntry& entry) {
  const auto kind = config_entries::kind_of(entry);
  const auto name = config_entries::name_of(entry);
  batch.txn().put<config_entry_table>(config_entry_table::key(kind, name), entry);
  if (before != nullptr)
    erase_entry_links(batch.txn(), *before);
  add_entry_links(batch.txn(), entry);
  if (has_virtual_ip(entry))
    give_virtual_address(batch, name);
  touch_config_entries(batch, kind, name);
  apply_gateway_entry(batch, before, &entry);
}

CommandResult apply_config_entry_set(apply_context& batch, messages::ConfigEntrySet command) {
  auto& txn = batch.txn();
  auto& entry = *command.mutable_entry();
  const auto name = config_entries::name_of(entry);
  const auto key = config_entry_table::key(config_entries::kind_of(entry), name);
  const auto before = txn.get<config_entry_table>(key);
  const bool checks = is_checked(txn, command, entry);
  // As in Consul, a stale `cas` does not fail a write that changes nothing. In 0.10.0 it did.
  if (before && config_entries::are_equal(*before, entry))
    return done(checks || is_as_expected(command, before));
  if (!is_as_expected(command, before))
    return done(false);
  if (checks) {
    if (auto valid = check_entry_change(txn, {config_entries::kind_of(entry), name, entry}); !valid)
      return refused(valid.error().detail);
  }
  const auto now = static_cast<std::int64_t>(batch.log_index());
  const auto created = before ? config_entries::indexes_of(*before).created : now;
  config_entries::set_indexes(entry, {.created = created, .modified = now});
  put_config_entry(batch, before ? &*before : nullptr, entry);
  if (may_reduce_access(before ? *before : ConfigEntry::default_instance(), entry))
    batch.may_reduce_access();
  return done();
}

CommandResult apply_config_entry_delete(apply_context& batch,
                                        const messages::ConfigEntryDelete& command) {
  auto& txn = batch.txn();
  const auto key = config_entry_table::key(command.kind(), command.name());
  const auto before = txn.get<config_entry_table>(key);
  if (!before)
    return done();
  if (!is_as_expected(command, before))
    return done(false);
  if (is_checked(txn, command, *before)) {
    if (auto valid = check_entry_change(txn, {command.kind(), command.name(), {}}); !valid)
      return refused(valid.error().detail);
  }
  txn.erase<config_entry_table>(key);
  erase_entry_links(txn, *before);
  if (has_virtual_ip(*before))
    free_virtual_address_if_unused(batch, command.name());
  if (may_reduce_access(*before, {}))
    batch.may_reduce_access();
  touch_config_entries(batch, command.kind(), command.name());
  apply_gateway_entry(batch, &*before, nullptr);
  return done();
}

}  // namespace troupe::storage
