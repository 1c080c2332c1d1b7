// The list of KV quotas.
#pragma once

#include "actors/kv_shard/kv_queries.hpp"
#include "messages/kv/kv_quota.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::KvQuotasQuery> : kv_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::KvQuotasQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::KvQuotas& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::KvQuotasQuery& request);
};

}  // namespace troupe::actors::reads
