#include "storage/config_entry/read_config_entry.hpp"

#include <map>
#include <set>
#include <string>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/kinds/exported_services.hpp"
#include "messages/peering/names.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/peering/read_peering.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

namespace config_entries = messages::config_entries;

std::uint64_t read_config_entries(const read_transaction& txn, std::string_view kind,
                                  std::string_view name, messages::ConfigEntries& out) {
  if (!name.empty()) {
    if (auto found = txn.get<config_entry_table>(config_entry_table::key(kind, name)))
      *out.add_entries() = std::move(*found);
  } else {
    const auto prefix = kind.empty() ? std::string() : config_entry_table::of_kind(kind);
    for (auto rows = txn.scan<config_entry_table>(prefix); rows.next();)
      *out.add_entries() = rows.value();
  }
  return largest_index(txn, {index_names::config_entries});
}

std::uint64_t read_config_entries(const read_transaction& txn,
                                  const messages::ConfigEntryPage& page,
                                  messages::ConfigEntries& out) {
  auto rows = txn.scan<config_entry_table>();
  rows.skip_to(page.after());
  for (std::size_t bytes = 0; bytes < page.bytes_max() && rows.next();) {
    if (rows.key() <= page.after())
      continue;
    *out.add_entries() = rows.value();
    bytes += rows.raw().size();
    if (bytes >= page.bytes_max())
      out.set_last(std::string(rows.key()));
  }
  return largest_index(txn, {index_names::config_entries});
}

namespace {

bool is_exportable(const read_transaction& txn, std::string_view service) {
  const auto prefix = service_by_name_table::of_name(service);
  auto rows = txn.scan<service_by_name_table>(prefix);
  if (!rows.next())
    return false;
  const auto instance = txn.get<service_table>(rows.key().substr(prefix.size()));
  return instance && instance->kind().empty();
}

// What "*" exports: plain services, and the discovery chains that have no instances.
std::set<std::string> wildcard_exports(const read_transaction& txn) {
  std::set<std::string> names;
  messages::Services all;
  read_service_names(txn, all);
  for (const auto& [name, tags] : all.services()) {
    if (is_exportable(txn, name))
      names.insert(name);
  }
  for (const auto* kind : {"service-resolver", "service-router", "service-splitter"}) {
    for (auto rows = txn.scan<config_entry_table>(config_entry_table::of_kind(kind));
         rows.next();) {
      std::string name = config_entries::name_of(rows.value());
      if (!txn.scan<service_by_name_table>(service_by_name_table::of_name(name)).next())
        names.insert(std::move(name));
    }
  }
  return names;
}

}  // namespace

std::uint64_t read_exported_services(const read_transaction& txn, messages::ResolvedExports& out) {
  messages::ConfigEntries found;
  const auto index =
      read_config_entries(txn, config_entries::kind_traits<messages::ExportedServices>::name,
                          config_entries::default_name, found);
  if (found.entries().empty())
    return index;
  std::set<std::string> ambiguous;
  for (const auto& peering : read_peerings(txn)) {
    if (messages::peering::is_ambiguous(peering))
      ambiguous.insert(peering.name());
  }
  std::map<std::string, std::set<std::string>> peers;
  for (const auto& exported : found.entries(0).exported_services().services()) {
    std::set<std::string> consumers;
    for (const auto& each : exported.consumers())
      consumers.insert(folded(each.peer()));
    std::erase_if(consumers, [&](const auto& peer) { return ambiguous.contains(peer); });
    if (exported.name() != "*") {
      peers[exported.name()].merge(consumers);
      continue;
    }
    for (const auto& name : wildcard_exports(txn))
      peers[name].insert(consumers.begin(), consumers.end());
  }
  for (const auto& [name, consumers] : peers) {
    if (config_entries::is_never_exported(name) || consumers.empty())
      continue;
    auto& row = *out.add_services();
    row.set_service(name);
    row.mutable_consumers()->mutable_peers()->Assign(consumers.begin(), consumers.end());
  }
  return std::max(index, largest_index(txn, {index_names::services}));
}

}  // namespace troupe::storage
