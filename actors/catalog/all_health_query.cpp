// The query of /v1/health/services, which catalog_queries.hpp declares.
#include <set>
#include <string>
#include <utility>

#include "actors/catalog/catalog_queries.hpp"
#include "actors/catalog/catalog_rows.hpp"
#include "actors/catalog/meta_pairs.hpp"
#include "actors/catalog/requests.hpp"
#include "storage/catalog/catalog_rows.hpp"

namespace troupe::actors::reads {

namespace {

bool is_health_page(const m::AllHealthQuery& request) {
  return request.limit() != 0 || !request.after().empty();
}

auto health_selector(const m::AllHealthQuery& request, const m::filter::expression& filter) {
  std::set<std::string> tags;
  for (const auto& tag : request.tags())
    tags.insert(m::folded(tag));
  return [&request, &filter, tags = std::move(tags)](const m::CheckServiceNode& row) {
    return (!request.only_passing() || is_passing(row)) && storage::has_tags(tags_in(row), tags) &&
           has_pairs(row.node().meta(), request.options().node_meta()) && filter.matches(row);
  };
}

template <class Predicate>
void read_health_page(const storage::read_transaction& txn, const m::AllHealthQuery& request,
                      const Predicate& is_wanted, m::ServiceHealth& out) {
  auto rows = txn.scan<storage::service_table>();
  if (!request.after().empty())
    rows.skip_to(request.after());
  std::string last;
  while (rows.next()) {
    if (rows.key() <= request.after())
      continue;
    auto row = storage::whole_instance(txn, rows.value());
    if (!is_wanted(row))
      continue;
    if (request.limit() != 0 && std::cmp_equal(out.instances_size(), request.limit()))
      return out.set_next_after(last);
    last = rows.key();
    *out.add_instances() = std::move(row);
  }
}

}  // namespace

std::uint64_t query<m::AllHealthQuery>::run(const storage::read_transaction& txn,
                                            const m::AllHealthQuery& request,
                                            const m::filter::expression& filter, acl_view& view,
                                            const list_output<m::ServiceHealth>& to) {
  const auto is_selected = health_selector(request, filter);
  const auto is_wanted = [&, sees_all = reads_whole_catalog(view)](const m::CheckServiceNode& row) {
    return (sees_all || view.shows(row)) && is_selected(row);
  };
  if (is_health_page(request)) {
    read_health_page(txn, request, is_wanted, to.reply);
    return version(txn, request);
  }
  row_selection rows(txn, to.sharing, *to.reply.mutable_instances());
  const bool has_all = rows.load(storage::instance_source(), [&](bool whole) {
    read_health_page(
        txn, request, [&](const auto& row) { return whole || is_wanted(row); }, to.reply);
  });
  if (has_all)
    rows.keep_if(is_wanted);
  rows.finish(m::ServiceHealth::kInstancesFieldNumber);
  return version(txn, request);
}

watch_interest query<m::AllHealthQuery>::interest(const storage::read_transaction& /*txn*/,
                                                  const m::AllHealthQuery& /*request*/) {
  return {.topics = {}, .prefixes = {storage::topics::service({})}};
}

std::uint64_t query<m::AllHealthQuery>::version(const storage::read_transaction& txn,
                                                const m::AllHealthQuery& /*request*/) {
  namespace names = storage::index_names;
  return storage::largest_index(txn, {names::nodes, names::services, names::checks});
}

std::string query<m::AllHealthQuery>::followed_topic(const storage::read_transaction& /*txn*/,
                                                     const m::AllHealthQuery& request) {
  return is_health_page(request) ? std::string() : storage::topics::service({});
}

void query<m::AllHealthQuery>::add_change(const std::string& row, const m::AllHealthQuery& request,
                                          const m::filter::expression& filter, acl_view& view,
                                          m::ServiceHealth& out) {
  add_instance_change(row, health_selector(request, filter), view, out);
}

}  // namespace troupe::actors::reads
