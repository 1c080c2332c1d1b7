// Keys, sessions, prepared queries, autopilot's configuration and config entries.
#include <string>
#include <utility>
#include <vector>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/entry_rules.hpp"
#include "messages/consul/versions.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "storage/cluster/tables.hpp"
#include "storage/config_entry/commands.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/consul_snapshot/importer.hpp"
#include "storage/kv/kv_rows.hpp"
#include "storage/prepared_query/query_rows.hpp"
#include "storage/session/session_rows.hpp"

namespace troupe::storage::consul {

using messages::result;
namespace config_entries = messages::config_entries;

namespace {

// The record is a string of two values, the kind and a request. A proxy-defaults entry is a string
// once more.
result<std::pair<std::string, value>> unwrap_entry(value record) {
  decoder outer(std::move(record.bytes));
  auto kind = outer.next();
  auto request = kind ? outer.next() : kind.error();
  if (!request)
    return request.error();
  auto entry = request->take("Entry");
  auto unwrapped = entry.is == value::kind::bytes ? decoder(std::move(entry.bytes)).next()
                                                  : result<value>(std::move(entry));
  if (!unwrapped)
    return unwrapped.error();
  return std::pair(std::move(kind->bytes), *std::move(unwrapped));
}

// finish_config_entries() adds what derives from it.
void stage_entry(importer& to, const messages::ConfigEntry& entry) {
  const auto kind = config_entries::kind_of(entry);
  const auto name = config_entries::name_of(entry);
  if (const auto valid = config_entries::check(entry); !valid)
    to.warnings.add(kind + " " + messages::go_quote(name) +
                        " is kept, but writing it again would fail: " + valid.error().detail,
                    loss_kind::none);
  to.txn().put<config_entry_table>(config_entry_table::key(kind, name), entry);
}

}  // namespace

result<void> import_key(importer& to, value record) {
  messages::KvEntry row;
  if (const auto kept = to.fill(std::exchange(record, {}), row, "KV entry"); !kept || !*kept)
    return kept ? result<void>() : kept.error();
  if (row.key().empty()) {
    to.warnings.add("KV entry with an empty key: left out");
    return {};
  }
  store_kv_row(*to.batch, std::nullopt, row);
  return {};
}

result<void> import_session(importer& to, value record) {
  messages::Session row;
  if (const auto kept = to.fill(std::exchange(record, {}), row, "session"); !kept || !*kept)
    return kept ? result<void>() : kept.error();
  if (row.id().empty())
    return missing("ID");
  put_session(*to.batch, row);
  return {};
}

result<void> import_query(importer& to, value record) {
  messages::PreparedQuery row;
  if (const auto kept = to.fill(std::exchange(record, {}), row, "prepared query"); !kept || !*kept)
    return kept ? result<void>() : kept.error();
  if (row.id().empty())
    return missing("ID");
  put_query(*to.batch, std::nullopt, row);
  return {};
}

result<void> import_autopilot(importer& to, value record) {
  messages::AutopilotConfiguration row;
  if (const auto kept = to.fill(std::exchange(record, {}), row, "autopilot"); !kept || !*kept)
    return kept ? result<void>() : kept.error();
  to.txn().put<autopilot_table>("current", row);
  to.batch->bump(index_names::autopilot);
  return {};
}

result<void> import_config_entry(importer& to, value record) {
  auto unwrapped = unwrap_entry(std::move(record));
  if (!unwrapped)
    return unwrapped.error();
  auto& [name, fields] = *unwrapped;
  if (messages::consul_versions::is_derived("ConfigEntry", "Kind=" + name))
    return {};
  const auto* kind = config_entries::find_kind(name);
  if (kind == nullptr) {
    to.blockers.add("config entry of the unsupported kind " + messages::go_quote(name) +
                    ": left out");
    return {};
  }
  messages::ConfigEntry entry;
  auto& definition = *messages::ConfigEntry::GetReflection()->MutableMessage(&entry, kind->field);
  if (const auto kept = to.fill(fields, definition, name, risk::access); !kept || !*kept)
    return kept ? result<void>() : kept.error();
  config_entries::with_definition(entry,
                                  [&](auto& each) { each.set_kind(std::string(kind->name)); });
  if (config_entries::name_of(entry).empty())
    return missing("Name");
  stage_entry(to, entry);
  return {};
}

// Last, so that no entry takes a virtual IP that a later record assigns.
result<void> finish_config_entries(importer& to) {
  std::vector<std::string> keys;
  for (auto rows = to.txn().scan<config_entry_table>(); rows.next();)
    keys.emplace_back(rows.key());
  for (const auto& key : keys) {
    if (const auto entry = to.txn().get<config_entry_table>(key))
      put_config_entry(*to.batch, nullptr, *entry);
  }
  return {};
}

}  // namespace troupe::storage::consul
