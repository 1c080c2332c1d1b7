#include "actors/txn/txn_queries.hpp"

#include "storage/txn/read_txn.hpp"

namespace troupe::actors::reads {

using messages::TxnRead;
using messages::TxnReadReply;
using messages::filter::expression;
using storage::read_transaction;

// The answer is of no one table: Consul 1.22.7 gives the index 1 with it.
std::uint64_t query<TxnRead>::run(const read_transaction& txn, const TxnRead& request,
                                  const expression&, TxnReadReply& out) {
  storage::read_txn(txn, request.ops(), *out.mutable_outcome());
  return 1;
}

watch_interest query<TxnRead>::interest(const read_transaction&, const TxnRead&) {
  return {};
}

}  // namespace troupe::actors::reads
