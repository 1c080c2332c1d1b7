#include "storage/config_entry/gateway_links.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/kinds/ingress_gateway.hpp"
#include "messages/config_entry/kinds/service_defaults.hpp"
#include "messages/config_entry/kinds/terminating_gateway.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/read_service_config.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

namespace {

using messages::GatewayService;
using messages::config_entries::kind_traits;

constexpr std::string_view ingress_gateway_kind = kind_traits<messages::IngressGateway>::name;
constexpr std::string_view terminating_gateway_kind =
    kind_traits<messages::TerminatingGateway>::name;
constexpr std::string_view destinations_kind = kind_traits<messages::ServiceDefaults>::name;
constexpr std::string_view wildcard_service = "*";

// As written, with "*" for a wildcard.
std::vector<std::string_view> names_linked_by(const messages::ConfigEntry& entry) {
  std::vector<std::string_view> names;
  for (const auto& service : entry.terminating_gateway().services())
    names.emplace_back(service.name());
  for (const auto& listener : entry.ingress_gateway().listeners()) {
    for (const auto& service : listener.services())
      names.emplace_back(service.name());
  }
  return names;
}

bool has_linked_name(const std::vector<std::string_view>& names, std::string_view service) {
  const auto wanted = folded(service);
  return std::ranges::any_of(names, [&](std::string_view name) {
    return name.size() == wanted.size() && folded(name) == wanted;
  });
}

bool is_destination(const transaction& txn, std::string_view service) {
  const auto defaults = read_service_defaults(txn, service);
  return defaults && defaults->has_destination();
}

bool has_plain_instance(const transaction& txn, std::string_view service) {
  const auto prefix = service_by_name_table::of_name(service);
  for (auto rows = txn.scan<service_by_name_table>(prefix); rows.next();) {
    const auto row = txn.get<service_table>(rows.key().substr(prefix.size()));
    if (row && row->kind().empty() && !row->connect().native())
      return true;
  }
  return false;
}

// An ingress gateway leads to services in the mesh, a terminating one to those outside.
bool wildcard_covers(const transaction& txn, std::string_view kind, std::string_view service) {
  if (service == wildcard_service || folded(service) == "consul")
    return false;
  if (kind == ingress_gateway_kind)
    return txn.scan<service_by_connect_table>(service_by_connect_table::of_name(service)).next();
  return has_plain_instance(txn, service) || is_destination(txn, service);
}

// By folded name.
std::map<std::string, std::string> wildcard_services(const read_transaction& txn,
                                                     std::string_view kind) {
  std::map<std::string, std::string> names;
  messages::Services registered;
  read_service_names(txn, registered);
  for (const auto& [name, tags] : registered.services()) {
    auto& spelling = names.try_emplace(folded(name), name).first->second;
    spelling = std::max(spelling, name);  // the map has no order
  }
  if (kind == ingress_gateway_kind) {
    // A proxy's destination need not be registered.
    for (auto rows = txn.scan<service_by_connect_table>(); rows.next();) {
      const std::string name(first_part(rows.key()));
      names.try_emplace(name, name);
    }
  } else {
    const auto prefix = config_entry_table::of_kind(destinations_kind);
    for (auto rows = txn.scan<config_entry_table>(prefix); rows.next();) {
      const auto name = rows.value().service_defaults().name();
      names.try_emplace(folded(name), name);
    }
  }
  std::erase_if(names, [&](const auto& each) { return !wildcard_covers(txn, kind, each.first); });
  return names;
}

template <class Gateway>
GatewayService& add_link(const Gateway& gateway, const std::string& service,
                         messages::GatewayServices& out) {
  auto& row = *out.add_services();
  row.mutable_gateway()->set_name(gateway.name());
  row.mutable_service()->set_name(service);
  row.set_gateway_kind(gateway.kind());
  row.set_create_index(gateway.create_index());
  row.set_modify_index(gateway.modify_index());
  return row;
}

// Calls `add(service, name)` for each service of the list, with a wildcard expanded to those that
// the list does not name.
template <class Services, class Add>
void expand_links(const read_transaction& txn, std::string_view kind, const Services& services,
                  Add add) {
  std::set<std::string> named;
  for (const auto& service : services)
    named.insert(folded(service.name()));
  for (const auto& service : services) {
    if (service.name() != wildcard_service) {
      add(service, service.name());
      continue;
    }
    for (const auto& [key, name] : wildcard_services(txn, kind)) {
      if (!named.contains(key))
        add(service, name);
    }
  }
}

void add_links(const read_transaction& txn, const messages::IngressGateway& gateway,
               messages::GatewayServices& out) {
  for (const auto& listener : gateway.listeners()) {
    expand_links(txn, ingress_gateway_kind, listener.services(),
                 [&](const messages::IngressService& service, const std::string& name) {
                   const bool from_wildcard = service.name() == wildcard_service;
                   if (from_wildcard && read_service_protocol(txn, name) != listener.protocol())
                     return;
                   auto& row = add_link(gateway, name, out);
                   row.set_port(listener.port());
                   row.set_protocol(listener.protocol());
                   *row.mutable_hosts() = service.hosts();
                   row.set_from_wildcard(from_wildcard);
                 });
  }
}

void add_links(const read_transaction& txn, const messages::TerminatingGateway& gateway,
               messages::GatewayServices& out) {
  expand_links(txn, terminating_gateway_kind, gateway.services(),
               [&](const messages::LinkedService& service, const std::string& name) {
                 auto& row = add_link(gateway, name, out);
                 row.set_ca_file(service.ca_file());
                 row.set_cert_file(service.cert_file());
                 row.set_key_file(service.key_file());
                 row.set_sni(service.sni());
                 row.set_from_wildcard(service.name() == wildcard_service);
                 const bool is_registered =
                     txn.scan<service_by_name_table>(service_by_name_table::of_name(name)).next();
                 if (!is_registered && is_destination(txn, name))
                   row.set_service_kind("destination");
                 else if (is_registered && !row.from_wildcard())
                   row.set_service_kind("service");
               });
}

std::optional<messages::ConfigEntry> gateway_entry(const transaction& txn, std::string_view kind,
                                                   std::string_view gateway) {
  return txn.get<config_entry_table>(config_entry_table::key(kind, gateway));
}

}  // namespace

selected_gateways gateways_of(const transaction& txn, const messages::ServiceSelection& selection) {
  selected_gateways found;
  found.kind = selection.by() == messages::ServiceSelection::INGRESS ? ingress_gateway_kind
                                                                     : terminating_gateway_kind;
  found.index = txn.get<index_table>(index_names::gateway_entries).value_or(0);
  const auto& service = selection.service();
  const auto raise_index = [&](const std::string& name) {
    found.index = std::max(found.index, txn.get<index_table>(name).value_or(0));
  };
  std::optional<bool> is_covered;
  for (auto rows = txn.scan<config_entry_table>(config_entry_table::of_kind(found.kind));
       rows.next();) {
    // Imports up to 0.13.0 left the index unset. No query's index is below that of the import.
    found.index = std::max<std::uint64_t>(found.index, 1);
    const auto entry = rows.value();
    const auto names = names_linked_by(entry);
    const bool has_wildcard = has_linked_name(names, wildcard_service);
    if (has_wildcard && !is_covered)
      is_covered = wildcard_covers(txn, found.kind, service);
    if ((has_wildcard && *is_covered) ||
        (service != wildcard_service && has_linked_name(names, service))) {
      found.names.push_back(messages::config_entries::name_of(entry));
      raise_index(index_names::service(found.names.back()));
    }
  }
  found.has_wildcard = is_covered.has_value();
  if (found.has_wildcard && found.kind == terminating_gateway_kind)
    raise_index(index_names::config_entries);  // destinations come and go
  return found;
}

std::vector<std::string> topics_of(const selected_gateways& gateways, std::string_view service) {
  std::vector<std::string> all{topics::config_entries_of(gateways.kind)};
  for (const auto& name : gateways.names)
    all.push_back(topics::service(name));
  if (gateways.has_wildcard && gateways.kind == terminating_gateway_kind) {
    all.push_back(topics::service(service));
    all.push_back(topics::config_entry(destinations_kind, service));
  }
  return all;
}

bool is_named_by_terminating_gateway(const transaction& txn, std::string_view service) {
  const auto prefix = config_entry_table::of_kind(terminating_gateway_kind);
  for (auto rows = txn.scan<config_entry_table>(prefix);
       service != wildcard_service && rows.next();) {
    if (has_linked_name(names_linked_by(rows.value()), service))
      return true;
  }
  return false;
}

std::set<std::string> configured_gateways(const read_transaction& txn) {
  std::set<std::string> names;
  for (const auto kind : {ingress_gateway_kind, terminating_gateway_kind}) {
    for (auto rows = txn.scan<config_entry_table>(config_entry_table::of_kind(kind)); rows.next();)
      names.insert(messages::config_entries::name_of(rows.value()));
  }
  return names;
}

std::uint64_t gateway_links_index(const read_transaction& txn) {
  const auto has_entries = [&](std::string_view kind) {
    return txn.scan<config_entry_table>(config_entry_table::of_kind(kind)).next();
  };
  if (!txn.contains<index_table>(index_names::gateway_entries) &&
      !has_entries(ingress_gateway_kind) && !has_entries(terminating_gateway_kind))
    return 0;
  return largest_index(txn, {index_names::config_entries, index_names::services});
}

std::uint64_t read_gateway_services(const read_transaction& txn, std::string_view gateway,
                                    messages::GatewayServices& out) {
  if (const auto entry = gateway_entry(txn, terminating_gateway_kind, gateway))
    add_links(txn, entry->terminating_gateway(), out);
  if (const auto entry = gateway_entry(txn, ingress_gateway_kind, gateway))
    add_links(txn, entry->ingress_gateway(), out);
  auto& rows = *out.mutable_services();
  std::stable_sort(rows.pointer_begin(), rows.pointer_end(), [](const auto* a, const auto* b) {
    return std::pair(folded(a->service().name()), a->port()) <
           std::pair(folded(b->service().name()), b->port());
  });
  return largest_index(txn, {index_names::config_entries, index_names::services});
}

std::vector<std::string> gateway_services_topics(const read_transaction& txn,
                                                 std::string_view gateway) {
  std::set<std::string> all;
  for (const auto kind : {ingress_gateway_kind, terminating_gateway_kind}) {
    all.insert(topics::config_entry(kind, gateway));
    const auto entry = gateway_entry(txn, kind, gateway);
    if (!entry)
      continue;
    for (const auto name : names_linked_by(*entry)) {
      if (name == wildcard_service) {
        const auto defaults = all_service_config_topics();
        all.insert(defaults.begin(), defaults.end());
        all.insert(topics::services);
      } else if (kind == terminating_gateway_kind) {
        all.insert({topics::service(name), topics::config_entry(destinations_kind, name)});
      }
    }
  }
  return {all.begin(), all.end()};
}

}  // namespace troupe::storage
