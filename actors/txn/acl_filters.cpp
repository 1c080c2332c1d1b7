// What a caller may see of transactions.
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/txn/requests.hpp"

namespace troupe::actors {

namespace {

bool reads_result(const caller& who, const m::TxnResult& row) {
  switch (row.row_case()) {
    case m::TxnResult::kKv:
      return may_read(who, resource::key, row.kv().key());
    case m::TxnResult::kNode:
      return may_read(who, resource::node, row.node().node());
    case m::TxnResult::kService:
      return may_read(who, resource::service, row.service().service());
    case m::TxnResult::kCheck:
      return row.check().service_name().empty()
                 ? may_read(who, resource::node, row.check().node())
                 : may_read(who, resource::service, row.check().service_name());
    case m::TxnResult::ROW_NOT_SET:
      break;
  }
  return true;
}

}  // namespace

bool leave_visible(const caller& who, m::TxnReadReply& answer) {
  return reads::keep_if(*answer.mutable_outcome()->mutable_results(),
                        [&](const auto& row) { return reads_result(who, row); });
}

}  // namespace troupe::actors
