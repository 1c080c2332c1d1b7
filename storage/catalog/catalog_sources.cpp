#include "storage/catalog/catalog_sources.hpp"

#include <set>
#include <utility>

#include "messages/catalog/service_ports.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/config_entry/gateway_links.hpp"

namespace troupe::storage {

std::string node_source::key_of(const row& one) const {
  return node_table::key(static_cast<const messages::Node&>(one).node());
}

// -- checks --------------------------------------------------------------------

std::string check_source::name() const {
  return composite_key({by_ == by::state ? "state checks" : "service checks", wanted_});
}

std::string check_source::key_of(const row& one) const {
  const auto& check = static_cast<const messages::HealthCheck&>(one);
  return check_table::key(check.node(), check.check_id());
}

std::unique_ptr<list_source::row> check_source::read_row(const read_transaction& txn,
                                                         const std::string& key) const {
  auto found = table_source::read_row(txn, key);
  if (!found || (by_ == by::state && wanted_ == "any"))
    return found;
  const auto& check = static_cast<const messages::HealthCheck&>(*found);
  if (folded(by_ == by::state ? check.status() : check.service_name()) != folded(wanted_))
    return nullptr;
  return found;
}

// -- instances -----------------------------------------------------------------

bool instance_source::covers(const read_transaction& txn,
                             const messages::ServiceSelection& selection) {
  if (!selection.peer().empty() || !selection.at_address().empty())
    return false;
  return selection.by() == messages::ServiceSelection::NAME ||
         (selection.by() == messages::ServiceSelection::CONNECT &&
          gateways_of(txn, selection).names.empty());
}

instance_source::instance_source(const messages::ServiceSelection& selection, bool with_checks)
    : is_connect_(selection.by() == messages::ServiceSelection::CONNECT),
      with_checks_(with_checks),
      prefix_(is_connect_ ? service_by_connect_table::of_name(selection.service())
                          : service_by_name_table::of_name(selection.service())) {}

std::size_t instance_source::index_slot() const {
  if (prefix_.empty())
    return service_table::slot;
  return is_connect_ ? service_by_connect_table::slot : service_by_name_table::slot;
}

row_scanner instance_source::scan_node(const read_transaction& txn, std::string_view node) const {
  return {txn, index_slot(), prefix_ + service_table::of_node(node)};
}

std::string instance_source::name() const {
  return composite_key(
      {with_checks_ ? "health" : "catalog", is_connect_ ? "connect" : "", prefix_});
}

std::string instance_source::key_of(const row& one) const {
  if (with_checks_) {
    const auto& service = static_cast<const messages::CheckServiceNode&>(one).service();
    return service_table::key(service.node(), service.id());
  }
  const auto& flat = static_cast<const messages::ServiceNode&>(one);
  return service_table::key(flat.node(), flat.service_id());
}

list_source::key_list instance_source::changed_keys(const read_transaction& txn,
                                                    const journal_range& range) const {
  std::vector<std::string> keys;
  std::set<std::string> nodes;  // all of whose instances changed
  bool is_known = true;
  const auto written = [&](std::size_t slot, std::string_view prefix = {}) {
    auto found = txn.journal().keys(slot, prefix, range);
    is_known = is_known && found && txn.spend(found->size());
    return is_known ? std::move(*found) : std::vector<std::string>();
  };
  const auto add_owner = [&](const std::string& node, std::string_view service_id) {
    if (service_id.empty())
      nodes.insert(node);
    else
      keys.push_back(service_table::key(node, service_id));
  };
  keys = written(service_table::slot);
  for (const auto& key : written(index_slot(), prefix_))
    keys.push_back(key.substr(prefix_.size()));
  for (auto& node : written(node_table::slot))
    nodes.insert(std::move(node));
  if (with_checks_) {
    // The index names the former owner of a check that was moved or removed.
    for (const auto& key : written(check_by_instance_table::slot)) {
      const auto node = first_part(key);
      add_owner(node, first_part(key.substr(key_prefix({node}).size())));
    }
    for (const auto& key : written(check_table::slot)) {
      const auto node = first_part(key);
      if (const auto check = scan_node(txn, node).next() ? txn.get<check_table>(key) : std::nullopt)
        add_owner(node, check->service_id());
    }
  }
  if (!is_known)
    return std::nullopt;
  for (const auto& node : nodes) {
    for (auto rows = scan_node(txn, node); rows.next();)
      keys.emplace_back(rows.key().substr(prefix_.size()));
  }
  return keys;
}

std::unique_ptr<list_source::row> instance_source::read_row(const read_transaction& txn,
                                                            const std::string& key) const {
  const bool is_listed =
      is_connect_ ? txn.contains<service_by_connect_table>(prefix_ + key)
                  : prefix_.empty() || txn.contains<service_by_name_table>(prefix_ + key);
  auto service = is_listed ? txn.get<service_table>(key) : std::nullopt;
  auto node = service ? txn.get<node_table>(node_table::key(service->node())) : std::nullopt;
  if (!node)
    return nullptr;
  messages::fill_default_port(*service);
  if (!with_checks_)
    return std::make_unique<messages::ServiceNode>(flat_row(std::move(*node), std::move(*service)));
  return std::make_unique<messages::CheckServiceNode>(
      health_row(txn, std::move(*node), std::move(*service)));
}

}  // namespace troupe::storage
