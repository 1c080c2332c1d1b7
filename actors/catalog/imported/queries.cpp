#include "actors/catalog/imported/queries.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "actors/blocking_query/keep_if.hpp"
#include "actors/catalog/meta_pairs.hpp"
#include "actors/catalog/requests.hpp"
#include "messages/text/ascii.hpp"
#include "storage/catalog/check_tally.hpp"
#include "storage/catalog/read_catalog.hpp"

namespace troupe::actors::reads::imported {

namespace {

bool has_node_meta(const m::Node& node, const m::ReadOptions& options) {
  return has_pairs(node.meta(), options.node_meta());
}

bool shows_instance(const source& from, const m::CheckServiceNode& row) {
  return from.view.shows_instance(row.node().node(), row.service().service());
}

// Tags are matched after the ACLs, or the filtered header would reveal those of hidden instances.
template <class Request, class Visit>
void for_each_selected(const source& from, const Request& request, const Visit& visit) {
  auto untagged = request.selection();
  untagged.clear_tags();
  from.catalog.for_each(untagged, [&](m::CheckServiceNode& row) {
    if (shows_instance(from, row) && has_node_meta(row.node(), request.options()) &&
        storage::has_selected_tags(row.service().tags(), request.selection()))
      visit(row);
  });
}

void add_check(const source& from, m::HealthCheck& check, m::HealthChecks& out) {
  if (from.filter.matches(check))
    *out.add_checks() = std::move(check);
}

// Without the services, and their checks, that the caller may not read. False: nor the node.
bool keep_visible(const source& from, storage::imported_node& row) {
  if (!from.view.shows(resource::node, row.node.node()))
    return false;
  std::erase_if(row.services, [&](const auto& service) {
    return !from.view.shows(resource::service, service.service());
  });
  std::erase_if(row.checks, [&](const auto& check) {
    return !check.service_id().empty() && !from.view.shows(resource::service, check.service_name());
  });
  return true;
}

std::vector<storage::imported_node> named_or_all(const source& from, const std::string& node) {
  if (node.empty())
    return from.catalog.nodes();
  std::vector<storage::imported_node> one;
  if (auto found = from.catalog.node(node))
    one.push_back(*std::move(found));
  return one;
}

// A row of the service list while its instances are counted.
struct counted_import {
  m::ServiceOverview row;
  std::set<std::string> tags;
  std::set<std::string> nodes;  // whose own checks are counted
  storage::check_tally checks;
  int failing = 0;

  void add_checks(const m::CheckServiceNode& instance) {
    const bool is_new_node = nodes.insert(m::folded(instance.node().node())).second;
    for (const auto& check : instance.checks()) {
      if (is_new_node || !check.service_id().empty())
        checks.add(check.status());
    }
  }
  void add_instance(const m::CheckServiceNode& instance) {
    row.set_kind(instance.service().kind());
    row.set_datacenter(instance.node().datacenter());
    row.add_nodes(instance.node().node());
    row.set_instance_count(row.instance_count() + 1);
    tags.insert(instance.service().tags().begin(), instance.service().tags().end());
    add_checks(instance);
    if (std::ranges::any_of(instance.checks(),
                            [](const auto& check) { return check.status() == "critical"; }))
      ++failing;
  }
};

}  // namespace

void read(const source& from, const m::NodesQuery& request, m::Nodes& out) {
  for (auto& row : from.catalog.nodes()) {
    if (from.view.shows(resource::node, row.node.node()) &&
        has_node_meta(row.node, request.options()) && from.filter.matches(row.node))
      *out.add_nodes() = std::move(row.node);
  }
}

void read(const source& from, const m::NodeServicesQuery& request, m::NodeServices& out) {
  auto found = from.catalog.node(request.node());
  if (!found || !keep_visible(from, *found))
    return;
  *out.mutable_node() = std::move(found->node);
  for (auto& service : found->services) {
    if (from.filter.matches(service))
      *out.add_services() = std::move(service);
  }
}

void read(const source& from, const m::ServicesQuery& request, m::Services& out) {
  const auto& options = request.options();
  const bool selects = !options.filter().empty() || !options.node_meta().empty();
  std::map<std::string, std::set<std::string>> tags;
  from.catalog.for_each([&](m::CheckServiceNode& row) {
    const auto& service = row.service();
    if (!from.view.shows(resource::service, service.service()))
      return;
    if (!selects || (shows_instance(from, row) && has_node_meta(row.node(), options) &&
                     from.filter.matches(storage::flat_row(row.node(), m::NodeService(service)))))
      tags[service.service()].insert(service.tags().begin(), service.tags().end());
  });
  for (const auto& [name, all] : tags)
    (*out.mutable_services())[name].mutable_tags()->Assign(all.begin(), all.end());
}

void read(const source& from, const m::ServiceNodesQuery& request, m::ServiceNodes& out) {
  for_each_selected(from, request, [&](m::CheckServiceNode& row) {
    auto flat = storage::flat_row(row.node(), std::move(*row.mutable_service()));
    if (from.filter.matches(flat))
      *out.add_nodes() = std::move(flat);
  });
}

void read(const source& from, const m::ServiceHealthQuery& request, m::ServiceHealth& out) {
  const auto is_passing = [](const auto& check) { return check.status() == "passing"; };
  for_each_selected(from, request, [&](m::CheckServiceNode& row) {
    if ((!request.only_passing() || std::ranges::all_of(row.checks(), is_passing)) &&
        from.filter.matches(row))
      *out.add_instances() = std::move(row);
  });
}

void read(const source& from, const m::NodeChecksQuery& request, m::HealthChecks& out) {
  auto found = from.catalog.node(request.node());
  if (!found || !keep_visible(from, *found))
    return;
  for (auto& check : found->checks)
    add_check(from, check, out);
}

void read(const source& from, const m::ServiceChecksQuery& request, m::HealthChecks& out) {
  m::ServiceSelection selection;
  selection.set_service(request.service());
  from.catalog.for_each(selection, [&](m::CheckServiceNode& row) {
    if (!shows_instance(from, row) || !has_node_meta(row.node(), request.options()))
      return;
    for (auto& check : *row.mutable_checks()) {
      if (!check.service_id().empty())
        add_check(from, check, out);
    }
  });
}

void read(const source& from, const m::ChecksInStateQuery& request, m::HealthChecks& out) {
  const auto state = m::folded(request.state());
  for (auto& row : from.catalog.nodes()) {
    std::erase_if(row.checks,
                  [&](const auto& check) { return state != "any" && check.status() != state; });
    row.services.clear();
    if (row.checks.empty() || !keep_visible(from, row) ||
        !has_node_meta(row.node, request.options()))
      continue;
    for (auto& check : row.checks)
      add_check(from, check, out);
  }
}

void read(const source& from, const m::ServicesOverviewQuery& request, m::ServicesOverview& out) {
  std::map<std::string, counted_import> services;
  from.catalog.for_each([&](const m::CheckServiceNode& row) {
    if (!shows_instance(from, row) || !from.filter.matches(row))
      return;
    services[row.service().service()].add_instance(row);
    const auto& destination = row.service().proxy().destination_service_name();
    if (destination.empty())
      return;
    services[destination].row.set_connected_with_proxy(true);
    if (!request.with_failing_count())
      services[destination].add_checks(row);
  });
  for (auto& [name, counted] : services) {
    if (request.with_failing_count() && counted.row.instance_count() == 0)
      continue;
    auto& row = *out.add_services() = std::move(counted.row);
    row.set_name(name);
    row.mutable_tags()->Assign(counted.tags.begin(), counted.tags.end());
    row.set_checks_passing(counted.checks.passing);
    row.set_checks_warning(counted.checks.warning);
    row.set_checks_critical(counted.checks.critical);
    row.set_failing_count(request.with_failing_count() ? counted.failing : 0);
  }
}

void read(const source& from, const m::NodesOverviewQuery& request, m::NodesOverview& out) {
  for (auto& found : named_or_all(from, request.node())) {
    if (!keep_visible(from, found))
      continue;
    auto& row = *out.add_nodes();
    row.set_id(found.node.id());
    row.set_node(found.node.node());
    row.set_address(found.node.address());
    *row.mutable_tagged_addresses() = found.node.tagged_addresses();
    *row.mutable_meta() = found.node.meta();
    for (auto& service : found.services)
      *row.add_services() = std::move(service);
    for (auto& check : found.checks)
      *row.add_checks() = std::move(check);
  }
  keep_if(*out.mutable_nodes(), [&](const auto& row) { return from.filter.matches(row); });
}

void read(const source& from, const m::NodeSummariesQuery& /*request*/, m::NodeSummaries& out) {
  for (auto& found : from.catalog.nodes()) {
    if (!keep_visible(from, found))
      continue;
    storage::check_tally all;
    storage::check_tally own;
    for (const auto& check : found.checks) {
      all.add(check.status());
      if (check.service_id().empty())
        own.add(check.status());
    }
    auto& row = *out.add_nodes();
    row.set_id(found.node.id());
    row.set_node(found.node.node());
    row.set_address(found.node.address());
    *row.mutable_meta() = found.node.meta();
    row.set_instance_count(static_cast<std::int32_t>(found.services.size()));
    row.set_checks_passing(all.passing);
    row.set_checks_warning(all.warning);
    row.set_checks_critical(all.critical);
    row.set_status(std::string(own.worst()));
  }
  keep_if(*out.mutable_nodes(), [&](const auto& row) { return from.filter.matches(row); });
}

}  // namespace troupe::actors::reads::imported
