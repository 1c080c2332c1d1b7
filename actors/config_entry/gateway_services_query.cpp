#include "actors/config_entry/gateway_services_query.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/config_entry/requests.hpp"
#include "storage/catalog/check_tally.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/catalog/read_overview.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/gateway_links.hpp"

namespace troupe::actors::reads {

namespace {

messages::GatewayServiceSummary summarize_linked(const storage::read_transaction& txn,
                                                 const std::string& service, acl_view& view) {
  messages::ServiceSelection selection;
  selection.set_service(service);
  messages::ServiceHealth health;
  storage::read_service_health(txn, selection, health);
  messages::GatewayServiceSummary summary;
  summary.set_name(service);
  std::set<std::string> tags;
  std::set<std::string> sources;
  std::set<std::pair<std::string, std::string>> counted;  // a node's checks count once
  storage::check_tally checks;
  for (const auto& instance : health.instances()) {
    const auto& node = instance.node();
    const auto& row = instance.service();
    if (!view.shows_instance(node.node(), row.service()))
      continue;
    summary.set_kind(row.kind());
    summary.set_datacenter(node.datacenter());
    summary.add_nodes(node.node());
    summary.set_connect_native(summary.connect_native() || row.connect().native());
    tags.insert(row.tags().begin(), row.tags().end());
    const auto source = row.meta().find("external-source");
    if (source != row.meta().end() && !source->second.empty())
      sources.insert(source->second);
    for (const auto& check : instance.checks()) {
      if (counted.emplace(node.node(), check.check_id()).second)
        checks.add(check.status());
    }
  }
  summary.mutable_tags()->Assign(tags.begin(), tags.end());
  summary.mutable_external_sources()->Assign(sources.begin(), sources.end());
  summary.set_instance_count(summary.nodes_size());
  summary.set_checks_passing(checks.passing);
  summary.set_checks_warning(checks.warning);
  summary.set_checks_critical(checks.critical);
  return summary;
}

}  // namespace

std::uint64_t query<messages::GatewayServicesQuery>::run(
    const storage::read_transaction& txn, const messages::GatewayServicesQuery& request,
    const messages::filter::expression& /*filter*/, acl_view& view,
    messages::GatewayServices& out) {
  const auto found_at = storage::read_gateway_services(txn, request.gateway(), out);
  view.filter(out);
  if (!request.with_summaries())
    return found_at;
  std::set<std::string> services;
  for (const auto& link : out.services())
    services.insert(link.service().name());
  for (const auto& service : services)
    *out.add_summaries() = summarize_linked(txn, service, view);
  return std::max(found_at, storage::overview_index(txn));
}

watch_interest query<messages::GatewayServicesQuery>::interest(
    const storage::read_transaction& txn, const messages::GatewayServicesQuery& request) {
  auto topics = storage::gateway_services_topics(txn, request.gateway());
  if (request.with_summaries()) {
    messages::GatewayServices links;
    storage::read_gateway_services(txn, request.gateway(), links);
    for (const auto& link : links.services())
      topics.push_back(storage::topics::service(link.service().name()));
    std::ranges::sort(topics);
    topics.erase(std::unique(topics.begin(), topics.end()), topics.end());
  }
  return {.topics = std::move(topics), .prefixes = {}};
}

}  // namespace troupe::actors::reads
