#include "actors/catalog/catalog_queries.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/row_selection.hpp"
#include "actors/catalog/imported/queries.hpp"
#include "actors/catalog/meta_pairs.hpp"
#include "actors/catalog/nearest_first.hpp"
#include "actors/catalog/requests.hpp"
#include "messages/text/ascii.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/catalog_sources.hpp"
#include "storage/catalog/connect_spelling.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/catalog/virtual_ips.hpp"
#include "storage/change_set.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/config_entry/read_service_config.hpp"
#include "storage/config_entry/topics.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

namespace m = messages;
namespace topics = storage::topics;
using m::filter::expression;
using storage::read_transaction;

namespace {

bool reads_whole_catalog(const acl_view& view) {
  return view.may_read_all(resource::node) && view.may_read_all(resource::service);
}

template <class Row>
void keep_readable(acl_view& view, row_selection<Row>& rows) {
  if (!reads_whole_catalog(view))
    rows.keep_if([&](const Row& row) { return view.shows(row); });
}

template <class Row>
void sort_by_distance(const read_transaction& txn, const m::ReadOptions& options,
                      row_selection<Row>& rows) {
  const auto node_of = [](const Row& row) -> const std::string& {
    if constexpr (std::is_same_v<Row, m::CheckServiceNode>)
      return row.node().node();
    else
      return row.node();
  };
  rows.visit([&](auto& all) { nearest_first(txn, options.near(), all, node_of); });
}

// Checks by the meta of their nodes.
void keep_checks(const read_transaction& txn, const m::ReadOptions& options,
                 const expression& filter, row_selection<m::HealthCheck>& rows) {
  std::map<std::string, bool> nodes_wanted;
  const auto node_wanted = [&](const std::string& node) {
    if (options.node_meta().empty())
      return true;
    auto known = nodes_wanted.find(node);
    if (known == nodes_wanted.end()) {
      const bool wanted = has_pairs(storage::read_node(txn, node).meta(), options.node_meta());
      known = nodes_wanted.emplace(node, wanted).first;
    }
    return known->second;
  };
  rows.keep_if([&](const m::HealthCheck& check) {
    return node_wanted(check.node()) && filter.matches(check);
  });
  sort_by_distance(txn, options, rows);
}

watch_interest in_topics(std::vector<std::string> all) {
  return {.topics = std::move(all), .prefixes = {}};
}

// A query that looks at nodes too once it is told ?node-meta=.
watch_interest in_topic(const std::string& topic, const m::ReadOptions& options) {
  if (options.node_meta().empty())
    return in_topics({topic});
  return in_topics({topic, topics::nodes});
}

std::uint64_t with_nodes(const read_transaction& txn, std::uint64_t found_at) {
  return std::max(found_at, storage::largest_index(txn, {storage::index_names::nodes}));
}

std::uint64_t with_node_meta(const read_transaction& txn, const m::ReadOptions& options,
                             std::uint64_t found_at) {
  return options.node_meta().empty() ? found_at : with_nodes(txn, found_at);
}

// What is not there has the index of all others, and so their changes wake who waits for it, as in
// Consul.
watch_interest in_selection(const read_transaction& txn, const m::ServiceSelection& selection) {
  std::vector<std::string> all;
  bool has_gateways = false;
  if (selection.by() == m::ServiceSelection::NAME) {
    all.push_back(topics::service(selection.service()));
  } else {
    const auto gateways = storage::gateways_of(txn, selection);
    has_gateways = !gateways.names.empty();
    all = storage::topics_of(gateways, selection.service());
    all.push_back(topics::connect(selection.service()));
  }
  if (!has_gateways && !storage::has_instances(txn, selection))
    all.push_back(topics::services);
  return in_topics(std::move(all));
}

// With ?merge-central-config, the config entries count too: for the rows, the index and the watch.
template <class Rows>
void merge_config(const read_transaction& txn, const m::ReadOptions& options, Rows& rows) {
  if (!options.merge_central_config())
    return;
  for (auto& row : rows) {
    if constexpr (requires { row.checks(); })
      storage::merge_stored_config(txn, *row.mutable_service());
    else
      storage::merge_stored_config(txn, row);
  }
}

std::uint64_t with_config(const read_transaction& txn, const m::ReadOptions& options,
                          std::uint64_t found_at) {
  if (!options.merge_central_config())
    return found_at;
  return std::max(found_at, storage::largest_index(txn, {storage::index_names::config_entries}));
}

watch_interest with_config(const m::ReadOptions& options, watch_interest interest) {
  if (options.merge_central_config()) {
    const auto more = storage::all_service_config_topics();
    interest.topics.insert(interest.topics.end(), more.begin(), more.end());
  }
  return interest;
}

bool is_passing(const m::CheckServiceNode& instance) {
  return std::all_of(instance.checks().begin(), instance.checks().end(),
                     [](const auto& check) { return check.status() == "passing"; });
}

bool matches_filters(const m::CheckServiceNode& instance, const m::ServiceHealthQuery& request,
                     const expression& filter) {
  const auto& meta = request.options().node_meta();
  return (meta.empty() || has_pairs(instance.node().meta(), meta)) && filter.matches(instance);
}

// The filter of a list of services speaks of instances: a service stays if one of its instances
// does, with the tags of those that do.
void keep_services(const read_transaction& txn, const m::ReadOptions& options,
                   const expression& filter, acl_view& view, m::Services& out) {
  m::Services kept;
  for (const auto& [name, unfiltered] : out.services()) {
    m::ServiceSelection selection;
    selection.set_service(name);
    m::ServiceNodes instances;
    storage::read_service_nodes(txn, selection, instances);
    view.filter(instances);
    std::set<std::string> tags;
    bool any = false;
    for (const auto& row : instances.nodes()) {
      // Names that differ in case alone are found together, and are two services here.
      if (row.service_name() != name || !has_pairs(row.node_meta(), options.node_meta()) ||
          !filter.matches(row))
        continue;
      any = true;
      tags.insert(row.service_tags().begin(), row.service_tags().end());
    }
    if (any)
      (*kept.mutable_services())[name].mutable_tags()->Assign(tags.begin(), tags.end());
  }
  out = std::move(kept);
}

const auto& tags_in(const m::ServiceNode& row) {
  return row.service_tags();
}
const auto& tags_in(const m::CheckServiceNode& row) {
  return row.service().tags();
}

constexpr std::uint64_t passing_flag = 1;

// A Bloom filter in the other bits.
std::uint64_t tag_flags(const google::protobuf::RepeatedPtrField<std::string>& tags) {
  std::uint64_t flags = 0;
  for (const auto& tag : tags) {
    const auto hash = std::hash<std::string>()(m::folded(tag));
    flags |= (std::uint64_t{2} << (hash % 63)) | (std::uint64_t{2} << (hash / 63 % 63));
  }
  return flags;
}

std::uint64_t instance_flags(const m::ServiceNode& row) {
  return tag_flags(tags_in(row));
}
std::uint64_t instance_flags(const m::CheckServiceNode& row) {
  return tag_flags(tags_in(row)) | (is_passing(row) ? passing_flag : 0);
}

// Selects the visible instances of a selection. `read` puts them into the response.
template <class Row, class Read>
std::uint64_t read_visible(const read_transaction& txn, const m::ServiceSelection& selection,
                           const Read& read, acl_view& view, row_selection<Row>& rows) {
  std::optional<std::uint64_t> found_at;
  bool tags_last = !selection.tags().empty();
  const auto read_rows = [&](bool whole) {
    // The filtered header must not reveal the tags of hidden instances.
    tags_last = tags_last && (whole || (view.reports_filtering() && !reads_whole_catalog(view)));
    if (tags_last) {
      auto untagged = selection;
      untagged.clear_tags();
      found_at = read(untagged);
    } else {
      found_at = read(selection);
    }
  };
  if (storage::instance_source::covers(txn, selection))
    rows.load(storage::instance_source(selection, std::is_same_v<Row, m::CheckServiceNode>),
              read_rows);
  else
    read_rows(false);
  // A proxy has its own name, but reveals where its destination runs.
  if (selection.by() != m::ServiceSelection::NAME &&
      !view.may_read(resource::service, selection.service()))
    rows.keep_if([](const Row&) { return false; });
  keep_readable(view, rows);
  if (tags_last) {
    rows.keep_flagged(instance_flags, tag_flags(selection.tags()));
    const auto tags = storage::tags_of(selection);
    rows.keep_if([&](const Row& row) { return storage::has_tags(tags_in(row), tags); });
  }
  return found_at ? *found_at : storage::selection_index(txn, selection);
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
  if (request.at_address().empty())
    rows.load(storage::node_source(), [&](bool) { storage::read_nodes(txn, out); });
  else
    storage::read_nodes_at(txn, request.at_address(), out);
  keep_readable(view, rows);
  const auto& meta = request.options().node_meta();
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
  const auto found_at = meta_last ? storage::read_services(txn, {}, out)
                                  : storage::read_services(txn, options.node_meta(), out);
  view.filter(out);
  if (!meta_last && options.filter().empty())
    return found_at;
  keep_services(txn, options, filter, view, out);
  return with_nodes(txn, found_at);  // a filter may select by node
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

// -- health ---------------------------------------------------------------------------

std::uint64_t query<m::ServiceHealthQuery>::run(const read_transaction& txn,
                                                const m::ServiceHealthQuery& request,
                                                const expression& filter, acl_view& view,
                                                const list_output<m::ServiceHealth>& to) {
  auto& out = to.reply;
  if (imported::is_asked(request))
    return imported::run(txn, request, filter, view, out);
  if (request.only_virtual_ip()) {
    const auto& service = request.selection().service();
    const auto addresses = storage::virtual_addresses_of(txn, service);
    // The table ignores case and rules do not, so another spelling must not escape a deny.
    const auto spelling = storage::connect_spelling(txn, service).value_or(m::folded(service));
    if (!addresses.empty() && view.shows(resource::service, spelling))
      out.set_virtual_ip(addresses.front());
    return version(txn, request);
  }
  const auto read = [&](const auto& selection) {
    return storage::read_service_health(txn, selection, out);
  };
  row_selection rows(txn, to.sharing, *out.mutable_instances());
  const auto found_at = read_visible(txn, request.selection(), read, view, rows);
  if (request.only_passing())
    rows.keep_flagged(instance_flags, passing_flag);
  if (request.options().merge_central_config())
    merge_config(txn, request.options(), rows.unshare());
  rows.keep_if(
      [&](const m::CheckServiceNode& row) { return matches_filters(row, request, filter); });
  sort_by_distance(txn, request.options(), rows);
  if (request.or_elsewhere())
    out.set_elsewhere(storage::read_elsewhere(txn, request.selection().service()));
  if (!out.elsewhere().empty())
    rows.unshare();  // is_for_the_router() looks at them
  rows.finish(m::ServiceHealth::kInstancesFieldNumber);
  return with_config(txn, request.options(), found_at);
}

watch_interest query<m::ServiceHealthQuery>::interest(const read_transaction& txn,
                                                      const m::ServiceHealthQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  if (request.only_virtual_ip())
    return in_topics({topics::services, topics::config_entries});
  return with_config(request.options(), in_selection(txn, request.selection()));
}

std::uint64_t query<m::NodeChecksQuery>::run(const read_transaction& txn,
                                             const m::NodeChecksQuery& request,
                                             const expression& filter, acl_view& view,
                                             m::HealthChecks& out) {
  if (imported::is_asked(request))
    return imported::run(txn, request, filter, view, out);
  const auto found_at = storage::read_node_checks(txn, request.node(), out);
  if (!view.is_own_node(request.node()))
    view.filter(out);
  keep_if(*out.mutable_checks(), [&](const auto& check) { return filter.matches(check); });
  return found_at;
}

watch_interest query<m::NodeChecksQuery>::interest(const read_transaction&,
                                                   const m::NodeChecksQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  return in_topics({topics::node(request.node())});
}

std::uint64_t query<m::ServiceChecksQuery>::run(const read_transaction& txn,
                                                const m::ServiceChecksQuery& request,
                                                const expression& filter, acl_view& view,
                                                const list_output<m::HealthChecks>& to) {
  auto& out = to.reply;
  if (imported::is_asked(request))
    return imported::run(txn, request, filter, view, out);
  row_selection rows(txn, to.sharing, *out.mutable_checks());
  rows.load(storage::check_source(storage::check_source::by::service, request.service()),
            [&](bool) { storage::read_service_checks(txn, request.service(), out); });
  keep_readable(view, rows);
  keep_checks(txn, request.options(), filter, rows);
  rows.finish(m::HealthChecks::kChecksFieldNumber);
  return with_node_meta(txn, request.options(), version(txn, request));
}

watch_interest query<m::ServiceChecksQuery>::interest(const read_transaction& txn,
                                                      const m::ServiceChecksQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  const bool has_any = storage::has_checks(txn, request.service());
  return in_topic(has_any ? topics::service(request.service()) : topics::checks, request.options());
}

std::uint64_t query<m::ChecksInStateQuery>::run(const read_transaction& txn,
                                                const m::ChecksInStateQuery& request,
                                                const expression& filter, acl_view& view,
                                                const list_output<m::HealthChecks>& to) {
  auto& out = to.reply;
  if (imported::is_asked(request))
    return imported::run(txn, request, filter, view, out);
  row_selection rows(txn, to.sharing, *out.mutable_checks());
  if (request.check_id().empty())
    rows.load(storage::check_source(storage::check_source::by::state, request.state()),
              [&](bool) { storage::read_checks_in_state(txn, request.state(), out); });
  else
    storage::read_checks_with_id(txn, request.check_id(), out);
  keep_readable(view, rows);
  keep_checks(txn, request.options(), filter, rows);
  rows.finish(m::HealthChecks::kChecksFieldNumber);
  return with_node_meta(txn, request.options(), version(txn, request));
}

watch_interest query<m::ChecksInStateQuery>::interest(const read_transaction&,
                                                      const m::ChecksInStateQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  return in_topic(topics::checks, request.options());
}

// -- whether anything has changed -----------------------------------------------------------

using storage::index_names::checks;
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
std::uint64_t query<m::ServiceHealthQuery>::version(const read_transaction& txn,
                                                    const m::ServiceHealthQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  if (request.only_virtual_ip())
    return storage::largest_index(txn, {services, storage::index_names::config_entries});
  return with_config(txn, request.options(), storage::selection_index(txn, request.selection()));
}
std::uint64_t query<m::ServiceChecksQuery>::version(const read_transaction& txn,
                                                    const m::ServiceChecksQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return storage::largest_index(txn, {checks});
}
std::uint64_t query<m::ChecksInStateQuery>::version(const read_transaction& txn,
                                                    const m::ChecksInStateQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return storage::largest_index(txn, {checks});
}

std::uint64_t query<m::NodeServicesQuery>::version(const read_transaction& txn,
                                                   const m::NodeServicesQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return with_config(txn, request.options(), storage::largest_index(txn, {nodes, services}));
}

std::uint64_t query<m::NodeChecksQuery>::version(const read_transaction& txn,
                                                 const m::NodeChecksQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return storage::largest_index(txn, {checks});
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

// Whether another datacenter answers depends on the whole list.
std::string query<m::ServiceHealthQuery>::followed_topic(const read_transaction& txn,
                                                         const m::ServiceHealthQuery& request) {
  const auto& selection = request.selection();
  if (selection.by() != m::ServiceSelection::NAME || imported::is_asked(request) ||
      request.options().merge_central_config() ||
      (request.or_elsewhere() && !storage::read_elsewhere(txn, selection.service()).empty()))
    return {};
  return topics::service(selection.service());
}

void query<m::ServiceHealthQuery>::add_change(const std::string& row,
                                              const m::ServiceHealthQuery& request,
                                              const expression& filter, acl_view& view,
                                              m::ServiceHealth& out) {
  auto& instance = *out.add_instances();
  instance.ParseFromString(row);
  if (!view.shows_instance(instance.node().node(), instance.service().service()))
    out.mutable_instances()->RemoveLast();
  else if (!storage::has_selected_tags(tags_in(instance), request.selection()) ||
           (request.only_passing() && !is_passing(instance)) ||
           !matches_filters(instance, request, filter))
    instance.set_is_gone(true);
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

// -- autopilot -------------------------------------------------------------------------

}  // namespace troupe::actors::reads
