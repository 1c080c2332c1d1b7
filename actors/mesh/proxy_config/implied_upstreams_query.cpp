#include "actors/mesh/proxy_config/implied_upstreams_query.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/config_entry/definition.hpp"
#include "messages/mesh/intention_rules.hpp"
#include "messages/peering/mesh_trust.hpp"
#include "messages/peering/names.hpp"
#include "storage/catalog/catalog_indexes.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/catalog/virtual_ips.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/config_entry/read_service_config.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/intention/read_intention.hpp"
#include "storage/peering/imported_catalog.hpp"
#include "storage/peering/read_peering.hpp"
#include "storage/peering/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

namespace {

using messages::ImpliedUpstreamsQuery;
using messages::intentions::any_service;
using storage::config_entry_table;
using storage::read_transaction;

void add_name(service_names& names, std::string_view name) {
  names.try_emplace(messages::folded(name), name);
}

// L7 rules may allow some request, so they count.
bool may_reach(const read_transaction& txn, const ImpliedUpstreamsQuery& request,
               std::string_view destination) {
  storage::intention_rows rules;
  storage::match_destination(txn, destination, rules);
  const auto decision =
      messages::intentions::decide(rules, request.service(), request.default_allow());
  return decision.is_allowed || (decision.needs_l7 && decision.rule->action() != "deny");
}

// Then the result depends on the catalog.
bool reaches_any_service(const read_transaction& txn, const ImpliedUpstreamsQuery& request) {
  return may_reach(txn, request, any_service);
}

// Decodes only the entries that may have the source or "*" in them.
void add_intention_destinations(const read_transaction& txn, const std::string& source,
                                service_names& names) {
  const auto wanted = messages::folded(source);
  const auto prefix = config_entry_table::of_kind("service-intentions");
  for (auto rows = txn.scan<config_entry_table>(prefix); rows.next();) {
    const auto raw = messages::folded(rows.raw());
    if (raw.find(wanted) != std::string::npos || raw.find("\x01*") != std::string::npos)
      add_name(names, rows.value().service_intentions().name());
  }
}

void add_implied(const read_transaction& txn, const std::string& name,
                 messages::ImpliedUpstreams& out) {
  auto& row = *out.add_upstreams();
  row.set_name(name);
  for (auto& address : storage::virtual_addresses_of(txn, name))
    row.add_virtual_addresses(std::move(address));
  if (const auto defaults = storage::read_service_defaults(txn, name);
      defaults && defaults->has_destination()) {
    *row.mutable_destination() = defaults->destination();
    row.set_protocol(storage::read_service_protocol(txn, name));
  }
}

std::vector<messages::Peering> established_peerings(const read_transaction& txn) {
  auto all = storage::read_peerings(txn);
  std::erase_if(all, std::not_fn(messages::peering::is_trusted_in_mesh));
  return all;
}

// Whatever the local intentions say: the peer's own decide. Only a mesh service has an address.
void add_imported(const read_transaction& txn, const messages::Peering& peering,
                  messages::ImpliedUpstreams& out) {
  const storage::imported_catalog imports(txn, peering.name());
  messages::ServiceSelection selection;
  selection.set_by(messages::ServiceSelection::CONNECT);
  for (const auto& name : storage::read_imported_names(txn, peering.id())) {
    selection.set_service(name);
    std::string address;
    imports.for_each(selection, [&address](const messages::CheckServiceNode& proxy) {
      const auto& tagged = proxy.service().tagged_addresses();
      if (const auto found = tagged.find(storage::virtual_address_tag); found != tagged.end())
        address = found->second.address();
    });
    if (address.empty())
      continue;
    auto& row = *out.add_upstreams();
    row.set_name(name);
    row.set_peer(peering.name());
    row.add_virtual_addresses(std::move(address));
  }
}

}  // namespace

void add_served_names(const read_transaction& txn, service_names& names) {
  using by_connect = storage::service_by_connect_table;
  std::string last;
  for (auto rows = txn.scan<by_connect>(); rows.next();) {
    if (!last.empty() && rows.key().starts_with(last))
      continue;
    last = by_connect::of_name(storage::first_part(rows.key()));
    if (const auto row = txn.get<storage::service_table>(rows.key().substr(last.size())))
      add_name(names, storage::connect_target(*row));
  }
  const auto gateways = config_entry_table::of_kind("terminating-gateway");
  for (auto rows = txn.scan<config_entry_table>(gateways); rows.next();) {
    messages::GatewayServices links;
    storage::read_gateway_services(txn, rows.value().terminating_gateway().name(), links);
    for (const auto& link : links.services())
      add_name(names, link.service().name());
  }
}

void add_chain_names(const read_transaction& txn, service_names& names) {
  for (const auto* kind : {"service-resolver", "service-splitter", "service-router"}) {
    for (auto rows = txn.scan<config_entry_table>(config_entry_table::of_kind(kind)); rows.next();)
      add_name(names, messages::config_entries::name_of(rows.value()));
  }
}

std::uint64_t query<ImpliedUpstreamsQuery>::run(const read_transaction& txn,
                                                const ImpliedUpstreamsQuery& request,
                                                const messages::filter::expression& /*filter*/,
                                                messages::ImpliedUpstreams& out) {
  service_names names;
  if (reaches_any_service(txn, request)) {
    add_served_names(txn, names);
    add_chain_names(txn, names);
  }
  add_intention_destinations(txn, request.service(), names);
  names.erase(std::string(any_service));
  names.erase(messages::folded(request.service()));
  for (const auto& [key, name] : names) {
    if (may_reach(txn, request, name))
      add_implied(txn, name, out);
  }
  for (const auto& peering : established_peerings(txn))
    add_imported(txn, peering, out);
  return version(txn, request);
}

watch_interest query<ImpliedUpstreamsQuery>::interest(const read_transaction& txn,
                                                      const ImpliedUpstreamsQuery& request) {
  watch_interest wanted{.topics = {storage::topics::config_entries, storage::manual_virtual_ips,
                                   storage::topics::imported_names},
                        .prefixes = {}};
  if (reaches_any_service(txn, request))
    wanted.topics.push_back(storage::topics::services);
  for (const auto& peering : established_peerings(txn))
    wanted.topics.push_back(storage::topics::import_listing(peering.name()));
  return wanted;
}

std::uint64_t query<ImpliedUpstreamsQuery>::version(const read_transaction& txn,
                                                    const ImpliedUpstreamsQuery& request) {
  auto index = storage::largest_index(
      txn, {storage::index_names::config_entries, storage::manual_virtual_ips,
            storage::index_names::imported_names});
  for (const auto& peering : established_peerings(txn))
    index = std::max(
        index, storage::largest_index(txn, {storage::index_names::import_listing(peering.name())}));
  if (!reaches_any_service(txn, request))
    return index;
  return std::max(index, storage::largest_index(txn, {storage::index_names::services}));
}

}  // namespace troupe::actors::reads
