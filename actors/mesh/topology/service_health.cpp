#include "actors/mesh/topology/service_health.hpp"

#include <algorithm>

#include "actors/catalog/requests.hpp"
#include "actors/mesh/proxy_config/upstream_builder.hpp"
#include "actors/mesh/topology/declared_links.hpp"
#include "messages/config_entry/kinds/service_defaults.pb.h"
#include "messages/filter/expression.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/config_entry/read_service_config.hpp"
#include "storage/peering/tables.hpp"

namespace troupe::actors::topology {

using storage::service_table;

service_health::service_health(const storage::read_transaction& txn, reads::acl_view& view)
    : txn_(txn), view_(view) {
  using by_status = storage::check_by_status_table;
  for (const auto* status : {"warning", "critical"}) {
    const auto prefix = by_status::of_status(status);
    for (auto rows = txn.scan<by_status>(prefix); rows.next();) {
      if (const auto check = txn.get<storage::check_table>(rows.key().substr(prefix.size())))
        unhealthy_[service_table::key(check->node(), check->service_id())] = severity_of(status);
    }
  }
}

service_health::severity service_health::severity_of(const std::string& status) {
  if (status == "critical")
    return severity::critical;
  return status == "warning" ? severity::warning : severity::passing;
}

service_health::severity service_health::at(const std::string& node, const std::string& id) const {
  const auto found = unhealthy_.find(service_table::key(node, id));
  return found == unhealthy_.end() ? severity::passing : found->second;
}

service_health::instances service_health::read_local(const std::string& service) {
  instances found;
  const auto prefix = storage::service_by_name_table::of_name(service);
  const auto add = [&](std::string_view key) {
    const auto row = txn_.get<service_table>(key);
    if (!row || !shows_instance_at(txn_, view_, key, row->service())) {
      found.has_hidden = true;
      return;
    }
    const auto node = storage::first_part(key);
    auto id = row->proxy().destination_service_id();
    if (id.empty() && row->kind() == "connect-proxy" &&
        found.visible.contains(service_table::key(node, service)))
      id = service;  // the default ID
    auto& state = found.visible[id.empty() ? std::string(key) : service_table::key(node, id)];
    const auto own = std::max(at(node, ""), at(node, row->id()));
    state = std::max(state, own);
    if (!row->kind().empty() || row->connect().native())
      found.best_endpoint = std::min(own, found.best_endpoint.value_or(own));
  };
  for (auto rows = txn_.scan<storage::service_by_name_table>(prefix); rows.next();)
    add(rows.key().substr(prefix.size()));
  for (auto rows = txn_.scan<storage::service_by_connect_table>(prefix); rows.next();)
    add(rows.key().substr(prefix.size()));
  return found;
}

// The instances that stand for the peer's mesh gateways are the only way to the others.
service_health::instances service_health::read_imported(const std::string& peering_id,
                                                        const std::string& service) const {
  using table = storage::imported_instance_table;
  instances found;
  for (auto rows = txn_.scan<table>(table::of_service(peering_id, service)); rows.next();) {
    const auto row = rows.value();
    auto state = severity::passing;
    for (const auto& check : row.instance().checks())
      state = std::max(state, severity_of(check.status()));
    if (row.instance().service().kind() == "connect-proxy") {
      found.best_endpoint = std::min(state, found.best_endpoint.value_or(state));
    } else {
      found.visible.emplace(rows.key(), state);
    }
  }
  for (auto& [key, state] : found.visible)
    state = std::max(state, found.best_endpoint.value_or(state));
  return found;
}

std::string_view service_health::why_no_endpoints(const std::string& service,
                                                  const instances& found) {
  if (found.has_hidden || found.best_endpoint.value_or(severity::critical) != severity::critical)
    return {};
  const auto defaults = storage::read_service_defaults(txn_, service);
  if (defaults && !defaults->external_sni().empty())
    return {};
  m::ServiceSelection selection;
  selection.set_service(service);
  const auto gateways = storage::gateways_of(txn_, selection).names;
  for (const auto& name : gateways) {
    if (!view_.may_read(resource::service, name))
      return {};
    const auto [known, is_new] = may_gateway_serve_.try_emplace(name);
    if (is_new) {
      const auto gateway = read_local(name);
      known->second = gateway.has_hidden ||
                      gateway.best_endpoint.value_or(severity::critical) != severity::critical;
    }
    if (known->second)
      return {};
  }
  return found.best_endpoint || !gateways.empty() ? "no_healthy_proxy" : "no_proxy";
}

bool service_health::lacks_endpoints(const m::ChainTarget& target) {
  const auto [known, is_new] = lacks_endpoints_.try_emplace(target.id());
  if (!is_new || !view_.may_read(resource::service, target.service()))
    return known->second;
  const auto filter =
      m::filter::expression::compile(target.subset().filter(), *m::CheckServiceNode::descriptor());
  m::ServiceSelection selection;
  selection.set_service(target.service());
  selection.set_by(m::ServiceSelection::CONNECT);
  m::ServiceHealth found;
  storage::read_service_health(txn_, selection, found);
  if (!filter || !txn_.spend(filter->cost() * static_cast<std::size_t>(found.instances_size())))
    return false;
  return known->second = std::ranges::none_of(found.instances(), [&](const auto& row) {
           return !view_.shows(row) ||
                  (filter->matches(row) &&
                   proxy_config::endpoint_of(row, false, target.subset().only_passing()).healthy());
         });
}

std::string_view service_health::fill(m::TopologyService& service) {
  const auto& name = service.name();
  service.set_health("unknown");
  if (!service.datacenter().empty() || service.kind() == "prepared-query")
    return {};
  // Imports are named by another cluster, so only a rule for all names covers them.
  const bool reads_imports =
      view_.may_read_all(resource::service) && view_.may_read_all(resource::node);
  if (!view_.shows(resource::service, name) || (!service.peer().empty() && !reads_imports)) {
    service.set_health("hidden");
    return {};
  }
  if (service.peer().empty()) {
    const auto found = read_local(name);
    summarize(found, service);
    return service.health() == "missing" || service.health() == "down"
               ? ""
               : why_no_endpoints(name, found);
  }
  const auto peering =
      txn_.get<storage::peering_table>(storage::peering_table::key(service.peer()));
  if (!peering || !txn_.contains<storage::imported_service_table>(
                      storage::imported_service_table::key(peering->id(), name)))
    return "not_imported";
  if (peering->state() != m::Peering::ACTIVE)
    return {};
  const auto found = read_imported(peering->id(), name);
  summarize(found, service);
  return found.best_endpoint ? "" : "no_mesh_gateway";
}

void service_health::summarize(const instances& found, m::TopologyService& service) const {
  const auto count = [&](severity wanted) {
    return static_cast<int>(std::ranges::count_if(
        found.visible, [&](const auto& each) { return each.second == wanted; }));
  };
  service.set_instances(static_cast<int>(found.visible.size()));
  service.set_failing(count(severity::critical));
  if (service.failing() > 0)
    return service.set_health(
        service.failing() == service.instances() && !found.has_hidden ? "down" : "critical");
  if (count(severity::warning) > 0)
    return service.set_health("warning");
  if (found.has_hidden)
    return service.set_health("hidden");
  if (service.instances() > 0)
    return service.set_health("passing");
  const auto defaults = storage::read_service_defaults(txn_, service.name());
  service.set_health(service.peer().empty() && defaults && defaults->has_destination() ? "external"
                                                                                       : "missing");
}

}  // namespace troupe::actors::topology
