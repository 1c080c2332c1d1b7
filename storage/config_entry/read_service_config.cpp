#include "storage/config_entry/read_service_config.hpp"

#include <set>
#include <utility>

#include "messages/config_entry/kinds/proxy_defaults.hpp"
#include "messages/config_entry/kinds/service_defaults.hpp"
#include "messages/config_entry/service_config.pb.h"
#include "messages/mesh/central_config.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

namespace {

constexpr auto service_defaults_name =
    messages::config_entries::kind_traits<messages::ServiceDefaults>::name;
constexpr auto proxy_defaults_name =
    messages::config_entries::kind_traits<messages::ProxyDefaults>::name;

std::optional<messages::ConfigEntry> stored_proxy_defaults(const transaction& txn) {
  return txn.get<config_entry_table>(config_entry_table::key(proxy_defaults_name, "global"));
}

// Folded, without the service itself.
std::set<std::string> upstream_names(const messages::ServiceConfigQuery& query,
                                     const std::optional<messages::ServiceDefaults>& own) {
  std::set<std::string> names;
  for (const auto& name : query.upstreams())
    names.insert(folded(name));
  if (own) {
    for (const auto& each : own->upstream_config().overrides())
      names.insert(folded(each.name()));
  }
  names.erase(folded(query.service()));
  return names;
}

}  // namespace

std::optional<messages::ServiceDefaults> read_service_defaults(const transaction& txn,
                                                               std::string_view service) {
  auto entry = txn.get<config_entry_table>(config_entry_table::key(service_defaults_name, service));
  if (!entry)
    return std::nullopt;
  return std::move(*entry->mutable_service_defaults());
}

std::string read_service_protocol(const transaction& txn, std::string_view service) {
  if (const auto own = read_service_defaults(txn, service); own && !own->protocol().empty())
    return folded(own->protocol());
  if (const auto global = stored_proxy_defaults(txn)) {
    const auto& config = global->proxy_defaults().config().fields();
    const auto protocol = config.find("protocol");
    if (protocol != config.end() && !protocol->second.string_value().empty())
      return folded(protocol->second.string_value());
  }
  return "tcp";
}

std::uint64_t read_service_config(const read_transaction& txn,
                                  const messages::ServiceConfigQuery& query,
                                  messages::ServiceConfigEntries& out) {
  if (auto global = stored_proxy_defaults(txn))
    *out.add_entries() = *std::move(global);
  const auto own = read_service_defaults(txn, query.service());
  if (own)
    *out.add_entries()->mutable_service_defaults() = *own;
  // The caller need not be able to read an upstream, so it gets nothing but the protocol.
  for (const auto& name : upstream_names(query, own)) {
    const auto stored = read_service_defaults(txn, name);
    if (!stored || stored->protocol().empty())
      continue;
    auto& shown = *out.add_entries()->mutable_service_defaults();
    shown.set_kind(stored->kind());
    shown.set_name(stored->name());
    shown.set_protocol(stored->protocol());
  }
  return largest_index(txn, {index_names::config_entries});
}

std::vector<std::string> service_config_topics(const read_transaction& txn,
                                               const messages::ServiceConfigQuery& query) {
  std::vector<std::string> all{topics::config_entries_of(proxy_defaults_name),
                               topics::config_entry(service_defaults_name, query.service())};
  for (const auto& name : upstream_names(query, read_service_defaults(txn, query.service())))
    all.push_back(topics::config_entry(service_defaults_name, name));
  return all;
}

std::vector<std::string> all_service_config_topics() {
  return {topics::config_entries_of(proxy_defaults_name),
          topics::config_entries_of(service_defaults_name)};
}

void merge_stored_config(const read_transaction& txn, messages::NodeService& row) {
  if (!messages::is_proxy_or_gateway(row.kind()))
    return;
  messages::ServiceConfigEntries entries;
  read_service_config(txn, messages::central_config_query(row), entries);
  row = messages::merge_central_config(std::move(row), entries);
}

void merge_stored_config(const read_transaction& txn, messages::ServiceNode& row) {
  if (!messages::is_proxy_or_gateway(row.service_kind()))
    return;
  messages::NodeService service;
  service.set_kind(row.service_kind());
  service.set_service(row.service_name());
  service.mutable_proxy()->Swap(row.mutable_service_proxy());
  merge_stored_config(txn, service);
  row.mutable_service_proxy()->Swap(service.mutable_proxy());
}

}  // namespace troupe::storage
