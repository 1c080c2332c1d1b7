// The requests of transactions, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/txn/txn.pb.h"

namespace troupe::actors {

template <>
struct rule<m::TxnRead> : answered<m::TxnReadReply, answerer::state_reader>,
                          shows_what_may_be_seen {
  static early_response<answer> settle(m::TxnRead& request, const router::settling& here);
  // Reports every denied operation at once.
  static early_response<answer> refuse(const m::TxnRead& request, const asking& who);
};

using txn_requests = request_list<m::TxnRead>;

// ACL filters: see blocking_query/visible.hpp.
bool leave_visible(const caller& who, m::TxnReadReply& answer);

}  // namespace troupe::actors
