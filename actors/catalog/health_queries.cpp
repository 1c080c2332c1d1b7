// The queries of /v1/health, which catalog_queries.hpp declares.
#include <map>
#include <string>

#include "actors/blocking_query/keep_if.hpp"
#include "actors/catalog/catalog_queries.hpp"
#include "actors/catalog/catalog_rows.hpp"
#include "actors/catalog/imported/queries.hpp"
#include "actors/catalog/meta_pairs.hpp"
#include "actors/catalog/requests.hpp"
#include "storage/catalog/connect_spelling.hpp"
#include "storage/catalog/virtual_ips.hpp"
#include "storage/config_entry/tables.hpp"

namespace troupe::actors::reads {

namespace m = messages;
namespace topics = storage::topics;
using m::filter::expression;
using storage::read_transaction;

namespace {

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

std::uint64_t with_node_meta(const read_transaction& txn, const m::ReadOptions& options,
                             std::uint64_t found_at) {
  return options.node_meta().empty() ? found_at : with_nodes(txn, found_at);
}

bool matches_filters(const m::CheckServiceNode& instance, const m::ServiceHealthQuery& request,
                     const expression& filter) {
  const auto& meta = request.options().node_meta();
  return (meta.empty() || has_pairs(instance.node().meta(), meta)) && filter.matches(instance);
}

}  // namespace

namespace {

bool ignores_locality(const read_transaction& txn, const std::string& service) {
  using table = storage::config_entry_table;
  const auto entry = txn.get<table>(table::key("service-resolver", service));
  return entry && entry->service_resolver().prioritize_by_locality().mode() == "none";
}

std::uint64_t with_entries(const read_transaction& txn, const m::ServiceHealthQuery& request,
                           std::uint64_t index) {
  return request.with_locality_mode()
             ? std::max(index, storage::largest_index(txn, {storage::index_names::config_entries}))
             : with_config(txn, request.options(), index);
}

}  // namespace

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
  if (request.with_locality_mode() &&
      view.may_read(resource::service, request.selection().service()))
    out.set_ignores_locality(ignores_locality(txn, request.selection().service()));
  rows.finish(m::ServiceHealth::kInstancesFieldNumber);
  return with_entries(txn, request, found_at);
}

watch_interest query<m::ServiceHealthQuery>::interest(const read_transaction& txn,
                                                      const m::ServiceHealthQuery& request) {
  if (imported::is_asked(request))
    return imported::interest(request);
  if (request.only_virtual_ip())
    return in_topics({topics::services, topics::config_entries});
  auto interest = with_config(request.options(), in_selection(txn, request.selection()));
  if (request.with_locality_mode())
    interest.topics.push_back(
        topics::config_entry("service-resolver", request.selection().service()));
  return interest;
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

std::uint64_t query<m::ServiceHealthQuery>::version(const read_transaction& txn,
                                                    const m::ServiceHealthQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  if (request.only_virtual_ip())
    return storage::largest_index(
        txn, {storage::index_names::services, storage::index_names::config_entries});
  return with_entries(txn, request, storage::selection_index(txn, request.selection()));
}

std::uint64_t query<m::ServiceChecksQuery>::version(const read_transaction& txn,
                                                    const m::ServiceChecksQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return storage::largest_index(txn, {storage::index_names::checks});
}

std::uint64_t query<m::ChecksInStateQuery>::version(const read_transaction& txn,
                                                    const m::ChecksInStateQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return storage::largest_index(txn, {storage::index_names::checks});
}

std::uint64_t query<m::NodeChecksQuery>::version(const read_transaction& txn,
                                                 const m::NodeChecksQuery& request) {
  if (imported::is_asked(request))
    return imported::version(txn, request);
  return storage::largest_index(txn, {storage::index_names::checks});
}

// Whether another datacenter answers depends on the whole list.
std::string query<m::ServiceHealthQuery>::followed_topic(const read_transaction& txn,
                                                         const m::ServiceHealthQuery& request) {
  const auto& selection = request.selection();
  if (selection.by() != m::ServiceSelection::NAME || imported::is_asked(request) ||
      request.options().merge_central_config() || request.with_locality_mode() ||
      (request.or_elsewhere() && !storage::read_elsewhere(txn, selection.service()).empty()))
    return {};
  return topics::service(selection.service());
}

void query<m::ServiceHealthQuery>::add_change(const std::string& row,
                                              const m::ServiceHealthQuery& request,
                                              const expression& filter, acl_view& view,
                                              m::ServiceHealth& out) {
  const auto is_selected = [&](const m::CheckServiceNode& instance) {
    return storage::has_selected_tags(tags_in(instance), request.selection()) &&
           (!request.only_passing() || is_passing(instance)) &&
           matches_filters(instance, request, filter);
  };
  add_instance_change(row, is_selected, view, out);
}

}  // namespace troupe::actors::reads
