#include "storage/catalog/read_catalog.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "messages/catalog/service_ports.hpp"
#include "messages/network/ip_address.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/catalog_indexes.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/entity_indexes.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

using messages::HealthCheck;
using messages::Node;
using messages::NodeService;
using messages::ServiceSelection;

namespace {

// Calls take(node, service) for each instance with these tags. It may move from both.
template <class Table, class Take>
void instances_under(const read_transaction& txn, const std::string& prefix,
                     const std::set<std::string>& tags, const Take& take) {
  std::string last_node;
  std::optional<Node> repeated;  // a node with several instances: copying beats decoding
  for (auto rows = txn.scan<Table>(prefix); rows.next();) {
    auto service = txn.get<service_table>(rows.key().substr(prefix.size()));
    if (!service || !has_tags(service->tags(), tags))
      continue;
    messages::fill_default_port(*service);
    const auto key = node_table::key(service->node());
    if (std::exchange(last_node, key) != key)
      repeated.reset();
    else if (!repeated)
      repeated = txn.get<node_table>(key);
    if (auto node = repeated ? repeated : txn.get<node_table>(key))
      take(*node, *service);
  }
}

std::string instances_at(std::string_view address) {
  return address_table::of_instances(messages::ip_address_bytes(address));
}

// Proxies and native instances, then gateways. What only has a gateway's name is no gateway.
template <class Take>
void mesh_instances(const read_transaction& txn, const ServiceSelection& selection,
                    const Take& take) {
  const auto tags = tags_of(selection);
  const auto name = folded(selection.service());
  const bool with_proxies = selection.by() == ServiceSelection::CONNECT;
  if (with_proxies)
    instances_under<service_by_connect_table>(txn, service_by_connect_table::of_name(name), tags,
                                              take);
  const auto gateways = gateways_of(txn, selection);
  const auto take_gateway = [&](Node& node, NodeService& service) {
    const bool is_listed = with_proxies && folded(connect_target(service)) == name;
    if (service.kind() == gateways.kind && !is_listed)
      take(node, service);
  };
  for (const auto& gateway : gateways.names)
    instances_under<service_by_name_table>(txn, service_by_name_table::of_name(gateway), tags,
                                           take_gateway);
}

// Ordered by node, then by id of the instance. Those of a peer are in imported_catalog.
template <class Take>
void selected(const read_transaction& txn, const ServiceSelection& selection, const Take& take) {
  if (!selection.peer().empty())
    return;
  if (selection.by() != ServiceSelection::NAME)
    return mesh_instances(txn, selection, take);
  const auto tags = tags_of(selection);
  const auto& name = selection.service();
  if (selection.at_address().empty())
    return instances_under<service_by_name_table>(txn, service_by_name_table::of_name(name), tags,
                                                  take);
  const auto take_named = [&](Node& node, NodeService& service) {
    if (folded(service.service()) == folded(name))
      take(node, service);
  };
  instances_under<address_table>(txn, instances_at(selection.at_address()), tags, take_named);
}

std::uint64_t catalog_index(const read_transaction& txn) {
  return largest_index(txn, {index_names::nodes, index_names::services, index_names::checks});
}

// The index of a service without instances: when the last such service ended, or, if none ever did,
// the catalog's.
std::uint64_t absent_service_index(const read_transaction& txn) {
  const auto extinction = txn.get<index_table>(index_names::service_extinction);
  return extinction ? *extinction : catalog_index(txn);
}

std::uint64_t connect_index(const read_transaction& txn, const ServiceSelection& selection) {
  const auto own =
      has_instances(txn, selection)
          ? entity_index(txn, index_names::connect(selection.service()))
          : std::max(absent_service_index(txn), entity_index(txn, index_names::connect_extinction));
  const auto gateways = gateways_of(txn, selection);
  // Only the index of all services shows that a gateway lost its last instance, or that a wildcard
  // no longer covers this service.
  const bool involves_gateways = !gateways.names.empty() || gateways.has_wildcard;
  return std::max(
      {own, gateways.index, involves_gateways ? largest_index(txn, {index_names::services}) : 0});
}

template <class Table>
void add_checks(const read_transaction& txn, std::string_view prefix, messages::HealthChecks& out) {
  for (auto rows = txn.scan<Table>(prefix); rows.next();) {
    auto check = txn.get<check_table>(rows.key().substr(prefix.size()));
    if (check)
      *out.add_checks() = std::move(*check);
  }
}

// The checks that bear a service's name, by their keys in check_table. It ends once it has
// `enough`.
std::map<std::string, HealthCheck> checks_of_service(const read_transaction& txn,
                                                     std::string_view service,
                                                     std::size_t enough = SIZE_MAX) {
  std::map<std::string, HealthCheck> found;
  const auto take = [&, name = folded(service)](HealthCheck& check) {
    auto key = check_table::key(check.node(), check.check_id());
    if (folded(check.service_name()) == name)
      found.try_emplace(std::move(key), std::move(check));
  };
  messages::HealthChecks of_renamed;
  add_checks<check_by_service_table>(txn, check_by_service_table::of_name(service), of_renamed);
  std::ranges::for_each(*of_renamed.mutable_checks(), take);
  const auto prefix = service_by_name_table::of_name(service);
  for (auto rows = txn.scan<service_by_name_table>(prefix); found.size() < enough && rows.next();) {
    const auto key = rows.key().substr(prefix.size());
    const auto node = first_part(key);
    for (auto& check :
         checks_of_instance(txn, node, key.substr(service_table::of_node(node).size())))
      take(check);
  }
  return found;
}

void add_all(std::vector<HealthCheck> checks, messages::CheckServiceNode& out) {
  for (auto& check : checks)
    *out.add_checks() = std::move(check);
}

bool has_meta(const Node& node, const google::protobuf::Map<std::string, std::string>& wanted) {
  return std::all_of(wanted.begin(), wanted.end(), [&](const auto& pair) {
    const auto own = node.meta().find(pair.first);
    return own != node.meta().end() && own->second == pair.second;
  });
}

// A node by its name, else by its id or the start of it, if only one starts so.
std::optional<Node> node_by_name_or_id(const read_transaction& txn, std::string_view wanted) {
  if (auto node = txn.get<node_table>(node_table::key(wanted)))
    return node;
  constexpr std::size_t id_start_bytes_min = 2;
  if (wanted.size() < id_start_bytes_min)
    return std::nullopt;
  auto ids = txn.scan<node_id_table>(node_id_table::key(wanted));
  if (!ids.next())
    return std::nullopt;
  const auto name = ids.value();
  if (ids.next())
    return std::nullopt;
  return txn.get<node_table>(node_table::key(name));
}

}  // namespace

std::set<std::string> tags_of(const ServiceSelection& selection) {
  std::set<std::string> tags;
  for (const auto& tag : selection.tags())
    tags.insert(folded(tag));
  return tags;
}

bool has_tags(const google::protobuf::RepeatedPtrField<std::string>& tags,
              const std::set<std::string>& folded_tags) {
  constexpr std::size_t linear_search_max = 4;
  if (folded_tags.size() <= linear_search_max) {
    return std::ranges::all_of(folded_tags, [&](const std::string& wanted) {
      return std::ranges::any_of(tags, [&](const std::string& tag) {
        return std::ranges::equal(tag, wanted, {}, messages::folded_letter);
      });
    });
  }
  std::set<std::string> own;
  for (const auto& tag : tags)
    own.insert(folded(tag));
  return std::includes(own.begin(), own.end(), folded_tags.begin(), folded_tags.end());
}

messages::CheckServiceNode health_row(const read_transaction& txn, Node&& node,
                                      NodeService&& service) {
  messages::CheckServiceNode row;
  *row.mutable_node() = std::move(node);
  add_all(checks_of_instance(txn, service.node(), ""), row);
  add_all(checks_of_instance(txn, service.node(), service.id()), row);
  *row.mutable_service() = std::move(service);
  return row;
}

messages::ServiceNode flat_row(Node node, NodeService&& service) {
  messages::ServiceNode row;
  row.set_id(node.id());
  row.set_node(node.node());
  row.set_address(node.address());
  row.set_datacenter(node.datacenter());
  row.mutable_tagged_addresses()->swap(*node.mutable_tagged_addresses());
  row.mutable_node_meta()->swap(*node.mutable_meta());
  row.set_service_kind(std::move(*service.mutable_kind()));
  row.set_service_id(std::move(*service.mutable_id()));
  row.set_service_name(std::move(*service.mutable_service()));
  row.mutable_service_tags()->Swap(service.mutable_tags());
  row.set_service_address(std::move(*service.mutable_address()));
  row.mutable_service_tagged_addresses()->swap(*service.mutable_tagged_addresses());
  row.mutable_service_weights()->Swap(service.mutable_weights());
  row.mutable_service_meta()->swap(*service.mutable_meta());
  row.set_service_port(service.port());
  row.mutable_service_ports()->Swap(service.mutable_ports());
  row.set_service_socket_path(std::move(*service.mutable_socket_path()));
  row.set_service_enable_tag_override(service.enable_tag_override());
  if (service.has_proxy())
    row.mutable_service_proxy()->Swap(service.mutable_proxy());
  if (service.has_connect())
    row.mutable_service_connect()->Swap(service.mutable_connect());
  if (service.has_locality())
    row.mutable_service_locality()->Swap(service.mutable_locality());
  row.set_peer_name(std::move(*service.mutable_peer_name()));
  row.set_create_index(service.create_index());
  row.set_modify_index(service.modify_index());
  return row;
}

// Every service has an index of its own, so that a watcher does not wake for its neighbours.
std::uint64_t selection_index(const read_transaction& txn, const ServiceSelection& selection) {
  if (selection.by() == ServiceSelection::CONNECT)
    return connect_index(txn, selection);
  if (selection.by() == ServiceSelection::INGRESS) {
    if (const auto index = gateways_of(txn, selection).index; index != 0)
      return std::max(index, largest_index(txn, {index_names::services}));
  }
  std::optional<std::uint64_t> own;
  if (selection.peer().empty() && selection.by() == ServiceSelection::NAME)
    own = txn.get<index_table>(index_names::service(selection.service()));
  return own ? *own : absent_service_index(txn);
}

std::uint64_t read_nodes(const read_transaction& txn, messages::Nodes& out) {
  for (auto rows = txn.scan<node_table>(); rows.next();)
    *out.add_nodes() = rows.value();
  return largest_index(txn, {index_names::nodes});
}

void for_each_node(const read_transaction& txn,
                   const google::protobuf::Map<std::string, std::string>& meta,
                   const std::function<void(Node&)>& take) {
  // A stored row has each value after its length, which takes one byte below 128.
  std::vector<std::string> needles;
  for (const auto& [key, value] : meta)
    needles.push_back(
        value.empty() || value.size() >= 128 ? value : static_cast<char>(value.size()) + value);
  for (auto rows = txn.scan<node_table>(); rows.next();) {
    if (std::ranges::any_of(needles, [&](const auto& each) {
          return rows.raw().find(each) == std::string_view::npos;
        }))
      txn.refund_row();
    else if (auto node = rows.value(); has_meta(node, meta))
      take(node);
  }
}

std::uint64_t read_nodes_at(const read_transaction& txn, std::string_view address,
                            messages::Nodes& out) {
  const auto prefix = address_table::of_nodes(messages::ip_address_bytes(address));
  for (auto rows = txn.scan<address_table>(prefix); rows.next();) {
    if (auto node = txn.get<node_table>(rows.key().substr(prefix.size())))
      *out.add_nodes() = std::move(*node);
  }
  return largest_index(txn, {index_names::nodes});
}

std::uint64_t read_services_at(const read_transaction& txn, std::string_view address,
                               messages::Services& out) {
  const auto take = [&](const Node&, const NodeService& service) {
    out.mutable_services()->try_emplace(service.service());
  };
  instances_under<address_table>(txn, instances_at(address), {}, take);
  return largest_index(txn, {index_names::services});
}

std::uint64_t read_services_text(const read_transaction& txn, messages::Services& out) {
  out.set_text(service_names_text(txn));
  return largest_index(txn, {index_names::services});
}

std::uint64_t read_services(const read_transaction& txn,
                            const google::protobuf::Map<std::string, std::string>& node_meta,
                            messages::Services& out) {
  if (node_meta.empty()) {
    read_service_names(txn, out);
    return largest_index(txn, {index_names::services});
  }
  std::map<std::string, std::set<std::string>> tags;
  for_each_node(txn, node_meta, [&](const Node& node) {
    for (const auto& service : services_of_node(txn, node.node()))
      tags[service.service()].insert(service.tags().begin(), service.tags().end());
  });
  for (const auto& [name, all] : tags)
    (*out.mutable_services())[name].mutable_tags()->Assign(all.begin(), all.end());
  return largest_index(txn, {index_names::services, index_names::nodes});
}

std::uint64_t read_service_nodes(const read_transaction& txn, const ServiceSelection& selection,
                                 messages::ServiceNodes& out) {
  selected(txn, selection, [&](Node& node, NodeService& service) {
    *out.add_nodes() = flat_row(std::move(node), std::move(service));
  });
  return selection_index(txn, selection);
}

std::uint64_t read_node_services(const read_transaction& txn, std::string_view node,
                                 messages::NodeServices& out) {
  auto found = node_by_name_or_id(txn, node);
  if (!found)
    return largest_index(txn, {index_names::nodes});
  for (auto& service : services_of_node(txn, found->node())) {
    messages::fill_default_port(service);
    *out.add_services() = std::move(service);
  }
  const auto own = entity_index(txn, index_names::node(found->node()));
  const bool is_by_name = folded(found->node()) == folded(node);
  *out.mutable_node() = std::move(*found);
  // Which node an ID prefix finds depends on the other nodes.
  return is_by_name ? own : std::max(own, largest_index(txn, {index_names::nodes}));
}

std::uint64_t read_node_checks(const read_transaction& txn, std::string_view node,
                               messages::HealthChecks& out) {
  for (auto& check : checks_of_node(txn, node))
    *out.add_checks() = std::move(check);
  return largest_index(txn, {index_names::checks});
}

std::uint64_t read_service_checks(const read_transaction& txn, std::string_view service,
                                  messages::HealthChecks& out) {
  for (auto& [key, check] : checks_of_service(txn, service))
    *out.add_checks() = std::move(check);
  return largest_index(txn, {index_names::checks});
}

std::uint64_t read_checks_in_state(const read_transaction& txn, std::string_view state,
                                   messages::HealthChecks& out) {
  if (state == "any" || !check_by_status_table::holds(state)) {
    for (auto rows = txn.scan<check_table>(); rows.next();) {
      auto check = rows.value();
      if (state == "any" || !check_by_status_table::holds(check.status()))
        *out.add_checks() = std::move(check);
    }
  } else {
    add_checks<check_by_status_table>(txn, check_by_status_table::of_status(state), out);
  }
  return largest_index(txn, {index_names::checks});
}

std::uint64_t read_checks_with_id(const read_transaction& txn, std::string_view check_id,
                                  messages::HealthChecks& out) {
  for (auto nodes = txn.scan<node_table>(); nodes.next();) {
    if (auto check = txn.get<check_table>(check_table::key(nodes.key(), check_id)))
      *out.add_checks() = std::move(*check);
  }
  return largest_index(txn, {index_names::checks});
}

std::uint64_t read_service_health(const read_transaction& txn, const ServiceSelection& selection,
                                  messages::ServiceHealth& out) {
  selected(txn, selection, [&](Node& node, NodeService& service) {
    *out.add_instances() = health_row(txn, std::move(node), std::move(service));
  });
  return selection_index(txn, selection);
}

std::string read_elsewhere(const read_transaction& txn, std::string_view service) {
  return txn.get<service_elsewhere_table>(service_elsewhere_table::key(service)).value_or("");
}

bool has_selected_tags(const google::protobuf::RepeatedPtrField<std::string>& tags,
                       const ServiceSelection& selection) {
  return has_tags(tags, tags_of(selection));
}

bool has_instances(const read_transaction& txn, const ServiceSelection& selection) {
  const auto& service = selection.service();
  if (selection.by() == ServiceSelection::CONNECT)
    return txn.scan<service_by_connect_table>(service_by_connect_table::of_name(service)).next();
  return txn.scan<service_by_name_table>(service_by_name_table::of_name(service)).next();
}

bool has_checks(const read_transaction& txn, std::string_view service) {
  return !checks_of_service(txn, service, 1).empty();
}

Node read_node(const read_transaction& txn, std::string_view name) {
  return txn.get<node_table>(node_table::key(name)).value_or(Node());
}

}  // namespace troupe::storage
