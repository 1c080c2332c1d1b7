// The queries of KV history, and the dry run of an atomic change.
#pragma once

#include "actors/kv_shard/kv_queries.hpp"
#include "messages/kv/kv_history.pb.h"

namespace troupe::actors::reads {

watch_interest kv_history_interest();

template <class Request, class Response>
struct kv_history_query : kv_query {
  static std::uint64_t run(const storage::read_transaction& txn, const Request& request,
                           const messages::filter::expression& filter, acl_view& view,
                           Response& out);
  static watch_interest interest(const storage::read_transaction& /*txn*/,
                                 const Request& /*request*/) {
    return kv_history_interest();
  }
};

template <>
struct query<messages::KvHistoryQuery>
    : kv_history_query<messages::KvHistoryQuery, messages::KvHistory> {};
template <>
struct query<messages::KvDiffQuery> : kv_history_query<messages::KvDiffQuery, messages::KvDiff> {};
template <>
struct query<messages::KvValuesQuery>
    : kv_history_query<messages::KvValuesQuery, messages::KvValues> {};
template <>
struct query<messages::KvPlanQuery> : kv_history_query<messages::KvPlanQuery, messages::KvPlan> {};
template <>
struct query<messages::KvTrackingsQuery>
    : kv_history_query<messages::KvTrackingsQuery, messages::KvTrackings> {};

}  // namespace troupe::actors::reads
