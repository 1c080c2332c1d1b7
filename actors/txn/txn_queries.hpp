// Transactions that only read. They never wait for a change.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/txn/txn.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::TxnRead> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn, const messages::TxnRead& request,
                           const messages::filter::expression&, messages::TxnReadReply& out);
  static watch_interest interest(const storage::read_transaction&, const messages::TxnRead&);
};

}  // namespace troupe::actors::reads
