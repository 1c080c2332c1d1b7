#include "actors/config_entry/gateway_services_query.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/keep_if.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/config_entry/service_summary.hpp"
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
  keep_if(*health.mutable_instances(), [&](const auto& each) {
    return view.shows_instance(each.node().node(), each.service().service());
  });
  messages::GatewayServiceSummary summary;
  summarize_service(service, health.instances(), summary);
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
