#include "storage/catalog/read_overview.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "messages/catalog/service_ports.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/check_tally.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

namespace {

// Instances by the worst status of their own and their node's checks, without those that pass.
std::map<std::string, check_tally> failing_by_service(const read_transaction& txn) {
  std::map<std::string, check_tally> found;
  std::set<std::string> counted;
  for (const std::string_view status : {"critical", "warning"}) {
    const auto count = [&](const messages::NodeService& instance) {
      if (counted.insert(service_table::key(instance.node(), instance.id())).second)
        found[instance.service()].add(status);
    };
    const auto prefix = check_by_status_table::of_status(status);
    for (auto keys = txn.scan<check_by_status_table>(prefix); keys.next();) {
      const auto check = txn.get<check_table>(keys.key().substr(prefix.size()));
      if (!check || check->status() != status)
        continue;
      if (!check->service_id().empty()) {
        if (const auto own =
                txn.get<service_table>(service_table::key(check->node(), check->service_id())))
          count(*own);
      } else if (counted.insert(service_table::of_node(check->node())).second) {
        std::ranges::for_each(services_of_node(txn, check->node()), count);
      }
    }
  }
  return found;
}

}  // namespace

std::uint64_t overview_index(const read_transaction& txn) {
  return largest_index(txn, {index_names::nodes, index_names::services, index_names::checks});
}

std::string own_datacenter(const read_transaction& txn) {
  auto rows = txn.scan<node_table>();
  return rows.next() ? rows.value().datacenter() : std::string();
}

std::uint64_t read_nodes_overview(const read_transaction& txn, std::string_view node,
                                  messages::NodesOverview& out) {
  const auto add = [&](messages::Node&& row) {
    auto& shown = *out.add_nodes();
    for (auto& service : services_of_node(txn, row.node())) {
      messages::fill_default_port(service);
      *shown.add_services() = std::move(service);
    }
    for (auto& check : checks_of_node(txn, row.node()))
      *shown.add_checks() = std::move(check);
    shown.set_id(row.id());
    shown.set_node(row.node());
    shown.set_address(row.address());
    shown.mutable_tagged_addresses()->swap(*row.mutable_tagged_addresses());
    shown.mutable_meta()->swap(*row.mutable_meta());
  };
  if (node.empty()) {
    for (auto rows = txn.scan<node_table>(); rows.next();)
      add(rows.value());
  } else if (auto found = txn.get<node_table>(node_table::key(node))) {
    add(std::move(*found));
  }
  return overview_index(txn);
}

std::uint64_t read_node_summaries(const read_transaction& txn, messages::NodeSummaries& out) {
  for (auto rows = txn.scan<node_table>(); rows.next();) {
    auto node = rows.value();
    const auto counts = read_node_counts(txn, node.node());
    const check_tally own{.passing = counts.own_passing(),
                          .warning = counts.own_warning(),
                          .critical = counts.own_critical()};
    auto& row = *out.add_nodes();
    row.set_status(std::string(own.worst()));
    row.set_id(node.id());
    row.set_node(node.node());
    row.set_address(node.address());
    row.mutable_meta()->swap(*node.mutable_meta());
    row.set_instance_count(counts.instances());
    row.set_checks_passing(counts.passing());
    row.set_checks_warning(counts.warning());
    row.set_checks_critical(counts.critical());
  }
  return overview_index(txn);
}

void recount_node_summaries(const read_transaction& txn,
                            const std::function<bool(std::string_view service)>& is_visible,
                            messages::NodeSummaries& out) {
  for (auto& row : *out.mutable_nodes()) {
    int instances = 0;
    for (const auto& service : services_of_node(txn, row.node()))
      instances += is_visible(service.service()) ? 1 : 0;
    check_tally tally;
    for (const auto& check : checks_of_node(txn, row.node())) {
      if (check.service_name().empty() || is_visible(check.service_name()))
        tally.add(check.status());
    }
    row.set_instance_count(instances);
    row.set_checks_passing(tally.passing);
    row.set_checks_warning(tally.warning);
    row.set_checks_critical(tally.critical);
  }
}

std::uint64_t read_catalog_overview(const read_transaction& txn, messages::CatalogOverview& out) {
  read_health_counts(txn, out);
  const auto failing = failing_by_service(txn);
  for (auto rows = txn.scan<service_list_table>(); rows.next();) {
    auto& row = *out.add_services();
    row.set_name(first_part(rows.key()));
    row.set_total(static_cast<int>(read_instance_count(txn, row.name())));
    if (const auto found = failing.find(row.name()); found != failing.end()) {
      row.set_warning(found->second.warning);
      row.set_critical(found->second.critical);
    }
    row.set_passing(row.total() - row.warning() - row.critical());
  }
  return overview_index(txn);
}

}  // namespace troupe::storage
