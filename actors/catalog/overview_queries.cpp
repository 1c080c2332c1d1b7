#include "actors/catalog/overview_queries.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/keep_if.hpp"
#include "actors/catalog/imported/queries.hpp"
#include "actors/catalog/requests.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/catalog/read_overview.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/change_set.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/config_entry/topics.hpp"

namespace troupe::actors::reads {

namespace m = messages;
namespace topics = storage::topics;
using m::filter::expression;
using storage::read_transaction;

namespace {

watch_interest in_the_catalog() {
  return {.topics = {topics::nodes, topics::services, topics::checks}, .prefixes = {}};
}

std::uint64_t read_service_rows(const read_transaction& txn,
                                const m::ServicesOverviewQuery& request, acl_view& view,
                                kept_overviews& kept, m::ServicesOverview& out) {
  const auto services = kept.as_of(txn);
  storage::instance_filter is_visible;
  if (!view.may_read_all(resource::node) || !view.may_read_all(resource::service))
    is_visible = [&view](std::string_view node, std::string_view service) {
      return view.shows_instance(node, service);
    };
  return services ? services->read(txn, request, out, is_visible) : 0;
}

void add_gateway_links(const read_transaction& txn, acl_view& view, m::ServicesOverview& out) {
  const auto gateways = storage::configured_gateways(txn);
  if (gateways.empty())
    return;
  std::map<std::string_view, m::ServiceOverview*> rows;
  for (auto& row : *out.mutable_services())
    rows[row.name()] = &row;
  for (const auto& gateway : gateways) {
    if (!view.may_read(resource::service, gateway))
      continue;
    const auto own = rows.find(gateway);
    m::ServiceSelection selection;
    selection.set_service(gateway);
    // A list of changes may lack the gateway's row.
    if (own == rows.end() && (out.changed_since() == 0 || !storage::has_instances(txn, selection)))
      continue;
    m::GatewayServices links;
    storage::read_gateway_services(txn, gateway, links);
    int count = 0;
    for (const auto& link : links.services()) {
      if (!view.may_read(resource::service, link.service().name()))
        continue;
      ++count;
      const auto linked = rows.find(link.service().name());
      if (linked != rows.end() && linked->second->instance_count() > 0)
        linked->second->set_connected_with_gateway(true);
    }
    if (own != rows.end())
      own->second->mutable_gateway_config()->set_associated_service_count(count);
  }
}

}  // namespace

const google::protobuf::Descriptor* query<m::ServicesOverviewQuery>::filter_root() {
  return m::CheckServiceNode::descriptor();
}
std::uint64_t query<m::ServicesOverviewQuery>::run(const read_transaction& txn,
                                                   const m::ServicesOverviewQuery& request,
                                                   const expression& filter, acl_view& view,
                                                   kept_overviews& kept, m::ServicesOverview& out) {
  if (imported::is_asked(request))
    return imported::run(txn, request, filter, view, out);
  const auto is_chosen = [&](const m::CheckServiceNode& instance) {
    return view.shows_instance(instance.node().node(), instance.service().service()) &&
           filter.matches(instance);
  };
  const auto found_at = request.options().filter().empty()
                            ? read_service_rows(txn, request, view, kept, out)
                            : storage::read_chosen_services(txn, request, is_chosen, out);
  if (request.with_failing_count())
    return found_at;
  // A row without instances comes from the proxies, whose names the ACLs were applied to.
  keep_if(*out.mutable_services(), [&](const m::ServiceOverview& row) {
    return row.instance_count() > 0 || view.shows(resource::service, row.name());
  });
  add_gateway_links(txn, view, out);
  return std::max(found_at, storage::gateway_links_index(txn));
}
watch_interest query<m::ServicesOverviewQuery>::interest(const read_transaction&,
                                                         const m::ServicesOverviewQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  auto interest = in_the_catalog();
  if (!request.with_failing_count())
    interest.topics.push_back(topics::config_entries);
  return interest;
}
std::uint64_t query<m::ServicesOverviewQuery>::version(const read_transaction& txn,
                                                       const m::ServicesOverviewQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return std::max(storage::overview_index(txn), storage::gateway_links_index(txn));
}

const google::protobuf::Descriptor* query<m::NodesOverviewQuery>::filter_root() {
  return m::NodeOverview::descriptor();
}
std::uint64_t query<m::NodesOverviewQuery>::run(const read_transaction& txn,
                                                const m::NodesOverviewQuery& request,
                                                const expression& filter, acl_view& view,
                                                m::NodesOverview& out) {
  if (imported::is_asked(request))
    return imported::run(txn, request, filter, view, out);
  const auto found_at = storage::read_nodes_overview(txn, request.node(), out);
  view.filter(out);
  keep_if(*out.mutable_nodes(), [&](const auto& node) { return filter.matches(node); });
  return found_at;
}
watch_interest query<m::NodesOverviewQuery>::interest(const read_transaction&,
                                                      const m::NodesOverviewQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  if (request.node().empty())
    return in_the_catalog();
  return {.topics = {topics::node(request.node())}, .prefixes = {}};
}

std::uint64_t query<m::NodesOverviewQuery>::version(const read_transaction& txn,
                                                    const m::NodesOverviewQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return storage::overview_index(txn);
}

const google::protobuf::Descriptor* query<m::NodeSummariesQuery>::filter_root() {
  return m::NodeSummary::descriptor();
}
std::uint64_t query<m::NodeSummariesQuery>::run(const read_transaction& txn,
                                                const m::NodeSummariesQuery& request,
                                                const expression& filter, acl_view& view,
                                                kept_overviews& kept, m::NodeSummaries& out) {
  if (imported::is_asked(request))
    return imported::run(txn, request, filter, view, out);
  const auto found_at = storage::read_node_summaries(txn, out);
  view.filter(out);
  if (!view.may_read_all(resource::service))
    storage::recount_node_summaries(
        txn, [&view](std::string_view service) { return view.shows(resource::service, service); },
        out);
  const auto services = kept.as_of(txn);
  if (!services)
    return 0;
  services->subtract_sidecars(
      txn, [&view](std::string_view service) { return view.may_read(resource::service, service); },
      out);
  keep_if(*out.mutable_nodes(), [&](const auto& node) { return filter.matches(node); });
  return found_at;
}
watch_interest query<m::NodeSummariesQuery>::interest(const read_transaction&,
                                                      const m::NodeSummariesQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  return in_the_catalog();
}
std::uint64_t query<m::NodeSummariesQuery>::version(const read_transaction& txn,
                                                    const m::NodeSummariesQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return storage::overview_index(txn);
}

std::uint64_t query<m::CatalogOverviewQuery>::run(const read_transaction& txn,
                                                  const m::CatalogOverviewQuery&, const expression&,
                                                  acl_view&, m::CatalogOverview& out) {
  return storage::read_catalog_overview(txn, out);
}
watch_interest query<m::CatalogOverviewQuery>::interest(const read_transaction&,
                                                        const m::CatalogOverviewQuery&) {
  return in_the_catalog();
}

std::uint64_t query<m::CatalogOverviewQuery>::version(const read_transaction& txn,
                                                      const m::CatalogOverviewQuery&) {
  return storage::overview_index(txn);
}

}  // namespace troupe::actors::reads
