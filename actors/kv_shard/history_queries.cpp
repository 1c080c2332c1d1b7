#include "actors/kv_shard/history_queries.hpp"

#include "actors/blocking_query/acl_view.hpp"
#include "actors/kv_shard/requests.hpp"
#include "storage/kv_history/held_keys.hpp"
#include "storage/kv_history/plan_change.hpp"
#include "storage/kv_history/read_history.hpp"
#include "storage/kv_history/review_rows.hpp"
#include "storage/kv_history/tables.hpp"
#include "storage/meta.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

namespace {

using storage::read_transaction;

storage::key_filter visible_keys(acl_view& view) {
  return {.is_visible = [&view](std::string_view key) { return view.shows(resource::key, key); }};
}

m::result<void> read_history(const read_transaction& txn, const m::KvHistoryQuery& request,
                             acl_view& view, m::KvHistory& out) {
  return storage::read_kv_history(txn, request, visible_keys(view), out);
}

m::result<void> read_history(const read_transaction& txn, const m::KvDiffQuery& request,
                             acl_view& view, m::KvDiff& out) {
  return storage::read_kv_diff(txn, request, visible_keys(view), out);
}

m::result<void> read_history(const read_transaction& txn, const m::KvValuesQuery& request,
                             acl_view& view, m::KvValues& out) {
  return storage::read_kv_values(txn, request, visible_keys(view), out);
}

// Its caller may read every key of the plan.
m::result<void> read_history(const read_transaction& txn, const m::KvPlanQuery& request,
                             acl_view& view, m::KvPlan& out) {
  const auto& change = request.change();
  if (!txn.spend(static_cast<std::size_t>(change.entries_size())))
    return {};  // it runs again on a worker thread
  const auto& scope = change.scope();
  out.set_can_undo(storage::has_kv_review(txn));
  out.set_can_record_watch(out.can_undo() && view.may_write(resource::key, scope.name()));
  if (auto watch = storage::read_watch(txn, scope, change.now());
      watch && view.may_read(resource::key, scope.name()))
    *out.mutable_watch() = *std::move(watch);
  // A hidden service keeps its place, or a rerun would end its watch without having watched it.
  for (int i = 0; i < out.watch().services_size(); ++i) {
    if (!view.may_read(resource::service, out.watch().services(i).name()))
      out.mutable_watch()->mutable_services(i)->Clear();
  }
  return storage::plan_kv_change(txn, change, storage::shown_index(txn), out);
}

m::result<void> read_history(const read_transaction& txn, const m::KvTrackingsQuery& /*request*/,
                             acl_view& view, m::KvTrackings& out) {
  for (auto rows = txn.scan<storage::kv_tracked_table>(); rows.next();)
    *out.add_trackings() = rows.value();
  view.filter(out);
  return {};
}

}  // namespace

watch_interest kv_history_interest() {
  return {.topics = {storage::topics::kv_history}, .prefixes = {}};
}

template <class Request, class Response>
std::uint64_t kv_history_query<Request, Response>::run(const read_transaction& txn,
                                                       const Request& request,
                                                       const m::filter::expression& /*filter*/,
                                                       acl_view& view, Response& out) {
  if (const auto read = read_history(txn, request, view, out); !read)
    view.refuse(read.error());
  return storage::largest_index(txn, {storage::index_names::kv_history});
}

template struct kv_history_query<m::KvHistoryQuery, m::KvHistory>;
template struct kv_history_query<m::KvDiffQuery, m::KvDiff>;
template struct kv_history_query<m::KvValuesQuery, m::KvValues>;
template struct kv_history_query<m::KvPlanQuery, m::KvPlan>;
template struct kv_history_query<m::KvTrackingsQuery, m::KvTrackings>;

}  // namespace troupe::actors::reads
