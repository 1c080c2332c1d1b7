// The requests of the key/value store, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/kv/kv.pb.h"
#include "messages/kv/kv_history.pb.h"
#include "messages/kv/kv_quota.pb.h"

namespace troupe::actors {

// Keys under a prefix.
struct lists_keys {
  template <class Request>
  static m::result<void> permit(const Request& request, const asking& who) {
    // A replicator would take filtered keys for deleted ones, and delete its replicas.
    if (request.context().has_other_node()) {
      if (who.by.may.allow_under(resource::key, request.prefix(), access::read))
        return {};
      return denied(who.by, resource::key, request.prefix(), access::read);
    }
    if (!who.facts.lists_need_permission())
      return {};
    return authorize(who.by, resource::key, request.prefix(), access::list);
  }
};

template <>
struct rule<m::KvGet> : answered<m::KvEntries, answerer::kv_shard>,
                        needs<resource::key, access::read, &m::KvGet::key> {};

template <>
struct rule<m::KvList> : answered<m::KvEntries, answerer::kv_shard>, lists_keys {
  static bool varies_by_caller(const m::KvList& /*request*/) { return true; }
};

template <>
struct rule<m::KvKeys> : answered<m::KvKeyNames, answerer::kv_shard>, lists_keys {
  static bool varies_by_caller(const m::KvKeys& /*request*/) { return true; }
};

template <>
struct rule<m::KvChangesQuery> : answered<m::KvChanges, answerer::kv_shard>, lists_keys {};

template <>
struct rule<m::KvNewsQuery> : answered<m::KvNews, answerer::kv_shard> {
  static m::result<void> permit(const m::KvNewsQuery& request, const asking& who) {
    return request.is_one_key() ? authorize(who.by, resource::key, request.prefix(), access::read)
                                : lists_keys::permit(request, who);
  }
  static bool varies_by_caller(const m::KvNewsQuery& request) { return !request.is_one_key(); }
};

// A dry run needs read access where the write needs write access.
template <>
struct rule<m::KvPlanQuery> : answered<m::KvPlan, answerer::kv_shard> {
  static early_response<answer> settle(m::KvPlanQuery& request, const router::settling& here);
  static bool settles_slowly(const m::KvPlanQuery& request);
  static m::result<void> permit(const m::KvPlanQuery& request, const asking& who);
  static bool varies_by_caller(const m::KvPlanQuery& /*request*/) { return true; }
};

m::result<void> permit_history_read(const m::KvScope& scope, const asking& who);

struct reads_kv_history {
  template <class Request>
  static m::result<void> permit(const Request& request, const asking& who) {
    return permit_history_read(request.scope(), who);
  }
  template <class Request>
  static bool varies_by_caller(const Request& request) {
    return request.scope().is_prefix();
  }
};

template <>
struct rule<m::KvHistoryQuery> : answered<m::KvHistory, answerer::kv_shard>, reads_kv_history {};
template <>
struct rule<m::KvDiffQuery> : answered<m::KvDiff, answerer::kv_shard>, reads_kv_history {};
template <>
struct rule<m::KvValuesQuery> : answered<m::KvValues, answerer::kv_shard>, reads_kv_history {};
template <>
struct rule<m::KvTrackingsQuery> : answered<m::KvTrackings, answerer::kv_shard>,
                                   shows_what_may_be_seen {};
template <>
struct rule<m::KvQuotasQuery> : answered<m::KvQuotas, answerer::kv_shard>,
                                shows_what_may_be_seen {};

using kv_shard_requests =
    request_list<m::KvGet, m::KvList, m::KvKeys, m::KvChangesQuery, m::KvNewsQuery, m::KvPlanQuery,
                 m::KvHistoryQuery, m::KvDiffQuery, m::KvValuesQuery, m::KvTrackingsQuery,
                 m::KvQuotasQuery>;

// ACL filters: see blocking_query/visible.hpp.
bool leave_visible(const caller& who, m::KvEntries& answer);
bool leave_visible(const caller& who, m::KvKeyNames& answer);
bool leave_visible(const caller& who, m::KvChanges& answer);
bool leave_visible(const caller& who, m::KvNews& answer);
bool leave_visible(const caller& who, m::KvTrackings& response);
bool leave_visible(const caller& who, m::KvQuotas& response);

}  // namespace troupe::actors
