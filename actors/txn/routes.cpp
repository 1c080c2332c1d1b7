// Registers the requests of transactions, and defines what the router does with them.
#include <utility>

#include "actors/rpc/request_types.hpp"
#include "actors/txn/commands.hpp"
#include "actors/txn/requests.hpp"
#include "actors/txn/txn_queries.hpp"
#include "actors/txn/txn_validation.hpp"

namespace troupe::actors {

early_response<m::TxnReadReply> rule<m::TxnRead>::settle(m::TxnRead& request,
                                                         const router::settling& here) {
  auto refused = router::vet_txn(*request.mutable_ops(), here.datacenter);
  if (refused.errors().empty())
    return std::nullopt;
  m::TxnReadReply report;
  *report.mutable_outcome() = std::move(refused);
  return report;
}

early_response<m::TxnReadReply> rule<m::TxnRead>::refuse(const m::TxnRead& request,
                                                         const asking& who) {
  m::TxnReadReply report;
  if (auto read = find_denied_ops(request.ops(), who, *report.mutable_outcome()); !read)
    return read.error();
  if (report.outcome().errors().empty())
    return std::nullopt;
  return report;
}

template void add_request_types<txn_requests>(request_types& all);

}  // namespace troupe::actors
