#include "actors/catalog/overview_queries.hpp"

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/keep_if.hpp"
#include "actors/catalog/requests.hpp"
#include "storage/catalog/read_overview.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/change_set.hpp"

namespace troupe::actors::reads {

namespace m = messages;
namespace topics = storage::topics;
using m::filter::expression;
using storage::read_transaction;

namespace {

watch_interest in_the_catalog() {
  return {.topics = {topics::nodes, topics::services, topics::checks}, .prefixes = {}};
}

}  // namespace

const google::protobuf::Descriptor* query<m::ServicesOverviewQuery>::filter_root() {
  return m::CheckServiceNode::descriptor();
}
std::uint64_t query<m::ServicesOverviewQuery>::run(const read_transaction& txn,
                                                   const m::ServicesOverviewQuery& request,
                                                   const expression& filter, acl_view& view,
                                                   kept_overviews& kept, m::ServicesOverview& out) {
  if (!request.options().filter().empty())
    return storage::read_chosen_services(
        txn, request,
        [&](const m::CheckServiceNode& instance) {
          return view.shows_instance(instance.node().node(), instance.service().service()) &&
                 filter.matches(instance);
        },
        out);
  const auto services = kept.as_of(txn);
  storage::instance_filter is_visible;
  if (!view.may_read_all(resource::node) || !view.may_read_all(resource::service))
    is_visible = [&view](std::string_view node, std::string_view service) {
      return view.shows_instance(node, service);
    };
  return services ? services->read(txn, request, out, is_visible) : 0;
}
watch_interest query<m::ServicesOverviewQuery>::interest(const read_transaction&,
                                                         const m::ServicesOverviewQuery&) {
  return in_the_catalog();
}
std::uint64_t query<m::ServicesOverviewQuery>::version(const read_transaction& txn,
                                                       const m::ServicesOverviewQuery&) {
  return storage::overview_index(txn);
}

const google::protobuf::Descriptor* query<m::NodesOverviewQuery>::filter_root() {
  return m::NodeOverview::descriptor();
}
std::uint64_t query<m::NodesOverviewQuery>::run(const read_transaction& txn,
                                                const m::NodesOverviewQuery& request,
                                                const expression& filter, acl_view& view,
                                                m::NodesOverview& out) {
  const auto found_at = storage::read_nodes_overview(txn, request.node(), out);
  view.filter(out);
  keep_if(*out.mutable_nodes(), [&](const auto& node) { return filter.matches(node); });
  return found_at;
}
watch_interest query<m::NodesOverviewQuery>::interest(const read_transaction&,
                                                      const m::NodesOverviewQuery& request) {
  if (request.node().empty())
    return in_the_catalog();
  return {.topics = {topics::node(request.node())}, .prefixes = {}};
}

std::uint64_t query<m::NodesOverviewQuery>::version(const read_transaction& txn,
                                                    const m::NodesOverviewQuery&) {
  return storage::overview_index(txn);
}

const google::protobuf::Descriptor* query<m::NodeSummariesQuery>::filter_root() {
  return m::NodeSummary::descriptor();
}
std::uint64_t query<m::NodeSummariesQuery>::run(const read_transaction& txn,
                                                const m::NodeSummariesQuery&,
                                                const expression& filter, acl_view& view,
                                                m::NodeSummaries& out) {
  const auto found_at = storage::read_node_summaries(txn, out);
  view.filter(out);
  if (!view.may_read_all(resource::service))
    storage::recount_node_summaries(
        txn, [&view](std::string_view service) { return view.shows(resource::service, service); },
        out);
  keep_if(*out.mutable_nodes(), [&](const auto& node) { return filter.matches(node); });
  return found_at;
}
watch_interest query<m::NodeSummariesQuery>::interest(const read_transaction&,
                                                      const m::NodeSummariesQuery&) {
  return in_the_catalog();
}
std::uint64_t query<m::NodeSummariesQuery>::version(const read_transaction& txn,
                                                    const m::NodeSummariesQuery&) {
  return storage::overview_index(txn);
}

std::uint64_t query<m::CatalogOverviewQuery>::run(const read_transaction& txn,
                                                  const m::CatalogOverviewQuery&, const expression&,
                                                  acl_view&, kept_overviews& kept,
                                                  m::CatalogOverview& out) {
  const auto services = kept.as_of(txn);
  return services ? storage::read_catalog_overview(txn, *services, out) : 0;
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
