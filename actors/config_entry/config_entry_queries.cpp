#include "actors/config_entry/config_entry_queries.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/keep_if.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/telemetry/timing.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/discovery_chain.hpp"
#include "messages/config_entry/entry_filter.hpp"
#include "storage/ca/read_authority.hpp"
#include "storage/ca/tables.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/change_set.hpp"
#include "storage/config_entry/api_gateway_reader.hpp"
#include "storage/config_entry/read_config_entry.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

using messages::ConfigEntriesQuery;
using messages::DiscoveryChainQuery;
using messages::ExportedServicesQuery;
namespace config_entries = messages::config_entries;

namespace {

std::optional<messages::ConfigEntry> stored_chain_entry(const storage::read_transaction& txn,
                                                        std::string_view kind,
                                                        const std::string& name) {
  return txn.get<storage::config_entry_table>(storage::config_entry_table::key(kind, name));
}

// Replication reads all kinds at once, and compares entries as they are stored.
bool wants_status(const ConfigEntriesQuery& request) {
  return !request.has_page() && storage::has_entry_status(request.kind());
}

bool has_hidden_key(const messages::ConfigEntry& entry) {
  return entry.inline_certificate().private_key() == hidden_secret;
}

}  // namespace

// What it is about depends on the kind, so the filter is compiled here; whoever took the request
// has refused one that is none.
std::uint64_t query<ConfigEntriesQuery>::run(const storage::read_transaction& txn,
                                             const ConfigEntriesQuery& request,
                                             const messages::filter::expression&, acl_view& view,
                                             messages::ConfigEntries& out) {
  static auto& gets = process_metrics().sample({"config_entry.get"},
                                               "Time to read a config entry, in milliseconds.");
  static auto& lists = process_metrics().sample({"config_entry.list"},
                                                "Time to list config entries, in milliseconds.");
  const scope_timer timer(request.name().empty() ? lists : gets);
  const auto rows_left = txn.rows_left();
  auto index = request.has_page()
                   ? storage::read_config_entries(txn, request.page(), out)
                   : storage::read_config_entries(txn, request.kind(), request.name(), out);
  const auto stored = out.entries_size();
  view.filter(out);
  if (request.has_page() &&
      (out.entries_size() < stored || std::ranges::any_of(out.entries(), has_hidden_key))) {
    out.set_incomplete(true);
    out.clear_last();  // it may name a hidden entry
  }
  if (wants_status(request)) {
    storage::api_gateway_reader gateways(txn);
    for (auto& entry : *out.mutable_entries())
      gateways.add_status(entry);
    index = std::max(index, gateways.catalog_index());
  }
  const auto filter =
      config_entries::entry_filter::compile(request.kind(), request.options().filter());
  if (filter && txn.spend((rows_left - txn.rows_left()) * (filter->cost() - 1)))
    keep_if(*out.mutable_entries(), [&](const auto& entry) { return filter->matches(entry); });
  return index;
}

watch_interest query<ConfigEntriesQuery>::interest(const storage::read_transaction& txn,
                                                   const ConfigEntriesQuery& request) {
  if (request.kind().empty() || request.has_page())
    return {.topics = {storage::topics::config_entries}, .prefixes = {}};
  std::set<std::string> topics{request.name().empty()
                                   ? storage::topics::config_entries_of(request.kind())
                                   : storage::topics::config_entry(request.kind(), request.name())};
  if (wants_status(request)) {
    messages::ConfigEntries found;
    storage::read_config_entries(txn, request.kind(), request.name(), found);
    storage::api_gateway_reader gateways(txn);
    for (auto& entry : *found.mutable_entries())
      gateways.add_status(entry);
    for (auto& topic : gateways.topics())
      topics.insert(std::move(topic));
  }
  return {.topics = {topics.begin(), topics.end()}, .prefixes = {}};
}

std::uint64_t query<DiscoveryChainQuery>::run(const storage::read_transaction& txn,
                                              const DiscoveryChainQuery& request,
                                              const messages::filter::expression&,
                                              messages::DiscoveryChains& out) {
  messages::CaRoots roots;
  const auto roots_index = storage::read_ca_roots(txn, roots);
  auto chain = config_entries::compile_chain(request, roots.trust_domain(),
                                             [&](std::string_view kind, const std::string& name) {
                                               return stored_chain_entry(txn, kind, name);
                                             });
  if (chain)
    *out.mutable_chain() = *std::move(chain);
  else
    out.set_refused("failed to compile discovery chain: " + chain.error().detail);
  return std::max(storage::largest_index(txn, {storage::index_names::config_entries}), roots_index);
}

// The entries that compiling the chain looks up, whether they exist or not.
watch_interest query<DiscoveryChainQuery>::interest(const storage::read_transaction& txn,
                                                    const DiscoveryChainQuery& request) {
  std::set<std::string> topics{storage::topics::ca_roots};
  (void)config_entries::compile_chain(request, "",
                                      [&](std::string_view kind, const std::string& name) {
                                        topics.insert(storage::topics::config_entry(kind, name));
                                        return stored_chain_entry(txn, kind, name);
                                      });
  return {.topics = {topics.begin(), topics.end()}, .prefixes = {}};
}

std::uint64_t query<ExportedServicesQuery>::run(const storage::read_transaction& txn,
                                                const ExportedServicesQuery&,
                                                const messages::filter::expression& filter,
                                                messages::ResolvedExports& out) {
  const auto index = storage::read_exported_services(txn, out);
  keep_if(*out.mutable_services(), [&](const auto& row) { return filter.matches(row); });
  return index;
}

watch_interest query<ExportedServicesQuery>::interest(const storage::read_transaction&,
                                                      const ExportedServicesQuery&) {
  return {.topics = {storage::topics::config_entries, storage::topics::services}, .prefixes = {}};
}

}  // namespace troupe::actors::reads
