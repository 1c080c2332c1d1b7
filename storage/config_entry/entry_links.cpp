#include "storage/config_entry/entry_links.hpp"

#include <string>
#include <string_view>
#include <vector>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/route_binding.hpp"
#include "storage/config_entry/tables.hpp"

namespace troupe::storage {

namespace config_entries = messages::config_entries;

namespace {

std::vector<std::string> link_keys(const messages::ConfigEntry& entry) {
  const auto kind = config_entries::kind_of(entry);
  const auto name = config_entries::name_of(entry);
  auto keys = config_entries::linked_services(entry);
  for (auto& gateway : config_entries::parent_gateways(entry))
    keys.push_back(std::move(gateway));
  for (auto& service : keys)
    service = config_link_table::key(service, kind, name);
  return keys;
}

void build_entry_links(write_transaction& txn) {
  std::vector<std::string> keys{config_link_table::complete()};
  for (auto rows = txn.scan<config_entry_table>(); rows.next();) {
    for (auto& key : link_keys(rows.value()))
      keys.push_back(std::move(key));
  }
  for (const auto& key : keys)
    txn.put<config_link_table>(key, {});
}

template <class Table>
std::vector<std::string> key_suffixes(const transaction& txn, const std::string& prefix) {
  std::vector<std::string> suffixes;
  for (auto rows = txn.scan<Table>(prefix); rows.next();)
    suffixes.emplace_back(rows.key().substr(prefix.size()));
  return suffixes;
}

}  // namespace

bool has_entry_links(const transaction& txn) {
  return txn.contains<config_link_table>(config_link_table::complete());
}

std::set<std::string> services_leading_to(const transaction& txn, const std::string& service) {
  std::set<std::string> found{folded(service)};
  for (std::vector<std::string> open{service}; !open.empty();) {
    const auto name = std::move(open.back());
    open.pop_back();
    for (const auto* kind : chain_entry_kinds) {
      for (auto& source : key_suffixes<config_link_table>(txn, config_link_table::to(name, kind))) {
        if (found.insert(source).second)
          open.push_back(std::move(source));
      }
    }
  }
  return found;
}

messages::result<void> check_entry_change(write_transaction& txn,
                                          const config_entries::entry_change& change) {
  if (!has_entry_links(txn))
    build_entry_links(txn);
  const config_entries::stored_entries stored{
      [&](std::string_view kind, const std::string& name) {
        return txn.get<config_entry_table>(config_entry_table::key(kind, name));
      },
      [&](std::string_view kind) {
        return key_suffixes<config_entry_table>(txn, config_entry_table::of_kind(kind));
      },
      [&](std::string_view kind, const std::string& service) {
        return key_suffixes<config_link_table>(txn, config_link_table::to(service, kind));
      }};
  return config_entries::check_conflicts(stored, change);
}

void add_entry_links(write_transaction& txn, const messages::ConfigEntry& entry) {
  if (!has_entry_links(txn))
    return;
  for (const auto& key : link_keys(entry))
    txn.put<config_link_table>(key, {});
}

void erase_entry_links(write_transaction& txn, const messages::ConfigEntry& entry) {
  for (const auto& key : link_keys(entry))
    txn.erase<config_link_table>(key);
}

}  // namespace troupe::storage
