#include "actors/catalog/catalog_queries.hpp"

#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "actors/blocking_query/keep_if.hpp"
#include "actors/catalog/catalog_rows.hpp"
#include "actors/catalog/imported/queries.hpp"
#include "actors/catalog/meta_pairs.hpp"
#include "actors/catalog/requests.hpp"
#include "messages/catalog/service_ports.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/tables.hpp"

namespace troupe::actors::reads {

namespace m = messages;
namespace topics = storage::topics;
using m::filter::expression;
using storage::read_transaction;

namespace {

// The filter of a list of services speaks of instances: a service stays if one of its instances
// does, with the tags of those that do.
void keep_services(const read_transaction& txn, const m::ReadOptions& options,
                   const expression& filter, acl_view& view, m::Services& out) {
  std::unordered_map<std::string, std::set<std::string>> tags;
  const bool sees_all = reads_whole_catalog(view);
  // The filtered header must not depend on the meta of a hidden node.
  storage::for_each_node(
      txn, sees_all ? options.node_meta() : meta_map(), [&](const m::Node& node) {
        const bool is_selected = has_pairs(node.meta(), options.node_meta());
        for (auto& service : storage::services_of_node(txn, node.node())) {
          if ((!sees_all && !view.shows_instance(node.node(), service.service())) || !is_selected)
            continue;
          const auto listed = tags.find(service.service());
          if (listed != tags.end() && std::ranges::all_of(service.tags(), [&](const auto& tag) {
                return listed->second.contains(tag);
              }))
            continue;
          m::fill_default_port(service);
          if (const auto row = storage::flat_row(node, std::move(service)); filter.matches(row))
            tags[row.service_name()].insert(row.service_tags().begin(), row.service_tags().end());
        }
      });
  for (const auto& [name, all] : tags)
    (*out.mutable_services())[name].mutable_tags()->Assign(all.begin(), all.end());
}

}  // namespace

// -- nodes ----------------------------------------------------------------------

std::uint64_t query<m::NodesQuery>::run(const read_transaction& txn, const m::NodesQuery& request,
                                        const expression& filter, acl_view& view,
                                        const list_output<m::Nodes>& to) {
  auto& out = to.reply;
  if (imported::is_asked(request))
    return imported::run(txn, request, filter, view, out);
  row_selection rows(txn, to.sharing, *out.mutable_nodes());
  const auto& meta = request.options().node_meta();
  if (!request.at_address().empty()) {
    storage::read_nodes_at(txn, request.at_address(), out);
  } else if (!meta.empty() && view.may_read_all(resource::node)) {
    storage::for_each_node(txn, meta, [&](m::Node& node) { *out.add_nodes() = std::move(node); });
  } else {
    rows.load(storage::node_source(), [&](bool) { storage::read_nodes(txn, out); });
  }
  keep_readable(view, rows);
  rows.keep_if([&](const m::Node& node) {
    return (meta.empty() || has_pairs(node.meta(), meta)) && filter.matches(node);
  });
  sort_by_distance(txn, request.options(), rows);
  rows.finish(m::Nodes::kNodesFieldNumber);
  return version(txn, request);
}

watch_interest query<m::NodesQuery>::interest(const read_transaction&,
                                              const m::NodesQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  return in_topics({topics::nodes});
}

std::uint64_t query<m::NodeServicesQuery>::run(const read_transaction& txn,
                                               const m::NodeServicesQuery& request,
                                               const expression& filter, acl_view& view,
                                               m::NodeServices& out) {
  if (imported::is_asked(request))
    return imported::run(txn, request, filter, view, out);
  const auto found_at = storage::read_node_services(txn, request.node(), out);
  // A name that is not registered may match the ID of another node.
  if (!view.is_own_node(request.node()) ||
      storage::folded(out.node().node()) != storage::folded(request.node()))
    view.filter(out);
  merge_config(txn, request.options(), *out.mutable_services());
  keep_if(*out.mutable_services(),
          [&](const m::NodeService& service) { return filter.matches(service); });
  return with_config(txn, request.options(), found_at);
}

watch_interest query<m::NodeServicesQuery>::interest(const read_transaction& txn,
                                                     const m::NodeServicesQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  if (!storage::read_node(txn, request.node()).node().empty())
    return with_config(request.options(), in_topics({topics::node(request.node())}));
  // Not known by this name: found, or still to be found, by its id, under whatever name.
  return with_config(request.options(),
                     in_topics({topics::node(request.node()), topics::nodes, topics::services}));
}

// -- services -----------------------------------------------------------------------

std::uint64_t query<m::ServicesQuery>::run(const read_transaction& txn,
                                           const m::ServicesQuery& request,
                                           const expression& filter, acl_view& view,
                                           m::Services& out) {
  if (imported::is_asked(request))
    return imported::run(txn, request, filter, view, out);
  const auto& options = request.options();
  if (!request.at_address().empty()) {
    const auto found_at = storage::read_services_at(txn, request.at_address(), out);
    view.filter(out);
    return found_at;
  }
  const bool by_meta = !options.node_meta().empty();
  const bool reads_services = view.may_read_all(resource::service);
  if (request.as_text() && reads_services && !by_meta && options.filter().empty())
    return storage::read_services_text(txn, out);
  const bool meta_last = by_meta && !(reads_services && view.may_read_all(resource::node));
  if (meta_last || !options.filter().empty()) {
    keep_services(txn, options, filter, view, out);
    // A filter may select by node.
    return with_nodes(txn, storage::largest_index(txn, {storage::index_names::services}));
  }
  const auto found_at = storage::read_services(txn, options.node_meta(), out);
  view.filter(out);
  return found_at;
}

watch_interest query<m::ServicesQuery>::interest(const read_transaction&,
                                                 const m::ServicesQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  if (!request.options().filter().empty())
    return in_topics({topics::services, topics::nodes});
  return in_topic(topics::services, request.options());
}

std::uint64_t query<m::ServiceNodesQuery>::run(const read_transaction& txn,
                                               const m::ServiceNodesQuery& request,
                                               const expression& filter, acl_view& view,
                                               const list_output<m::ServiceNodes>& to) {
  auto& out = to.reply;
  if (imported::is_asked(request))
    return imported::run(txn, request, filter, view, out);
  const auto read = [&](const auto& selection) {
    return storage::read_service_nodes(txn, selection, out);
  };
  row_selection rows(txn, to.sharing, *out.mutable_nodes());
  const auto found_at = read_visible(txn, request.selection(), read, view, rows);
  if (request.options().merge_central_config())
    merge_config(txn, request.options(), rows.unshare());
  const auto& meta = request.options().node_meta();
  rows.keep_if([&](const m::ServiceNode& row) {
    return (meta.empty() || has_pairs(row.node_meta(), meta)) && filter.matches(row);
  });
  sort_by_distance(txn, request.options(), rows);
  rows.finish(m::ServiceNodes::kNodesFieldNumber);
  return with_config(txn, request.options(), found_at);
}

watch_interest query<m::ServiceNodesQuery>::interest(const read_transaction& txn,
                                                     const m::ServiceNodesQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  return with_config(request.options(), in_selection(txn, request.selection()));
}

// -- whether anything has changed -----------------------------------------------------------

using storage::index_names::nodes;
using storage::index_names::services;

std::uint64_t query<m::NodesQuery>::version(const read_transaction& txn,
                                            const m::NodesQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return storage::largest_index(txn, {nodes});
}
std::uint64_t query<m::ServicesQuery>::version(const read_transaction& txn,
                                               const m::ServicesQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  // A filter may speak of nodes.
  return request.options().filter().empty() ? storage::largest_index(txn, {services})
                                            : storage::largest_index(txn, {services, nodes});
}
std::uint64_t query<m::ServiceNodesQuery>::version(const read_transaction& txn,
                                                   const m::ServiceNodesQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return with_config(txn, request.options(), storage::selection_index(txn, request.selection()));
}

std::uint64_t query<m::NodeServicesQuery>::version(const read_transaction& txn,
                                                   const m::NodeServicesQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return with_config(txn, request.options(), storage::largest_index(txn, {nodes, services}));
}

// -- change by change -------------------------------------------------------------------

std::string query<m::ServicesQuery>::followed_topic(const read_transaction&,
                                                    const m::ServicesQuery& request) {
  const auto& options = request.options();
  const bool is_whole_list =
      options.filter().empty() && options.node_meta().empty() && !imported::is_asked(request);
  return is_whole_list ? topics::services : std::string();
}

void query<m::ServicesQuery>::add_change(const std::string& row, const m::ServicesQuery&,
                                         const expression&, acl_view& view, m::Services& out) {
  auto& change = *out.add_changes();
  change.ParseFromString(row);
  if (!view.shows(resource::service, change.name()))
    out.mutable_changes()->RemoveLast();
}

// -- how much there is ------------------------------------------------------------------

std::uint64_t query<m::UsageQuery>::run(const read_transaction& txn, const m::UsageQuery&,
                                        const expression&, m::Usage& out) {
  auto rows = txn.scan<storage::node_table>();
  const auto datacenter = rows.next() ? rows.value().datacenter() : std::string();
  storage::read_usage(txn, (*out.mutable_usage())[datacenter]);
  return storage::largest_index(txn, {nodes, services});
}

watch_interest query<m::UsageQuery>::interest(const read_transaction&, const m::UsageQuery&) {
  return in_topics({topics::nodes, topics::services});
}

}  // namespace troupe::actors::reads
