// The queries of sessions, and transactions that only read. These never wait for a change.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/session/session.pb.h"
#include "messages/txn/txn.pb.h"

namespace troupe::actors::reads {

struct session_query {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
};

template <>
struct query<messages::SessionInfo> : session_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::SessionInfo& request,
                           const messages::filter::expression&, messages::Sessions& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::SessionInfo& request);
};

template <>
struct query<messages::NodeSessions> : session_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::NodeSessions& request,
                           const messages::filter::expression&, messages::Sessions& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::NodeSessions& request);
};

template <>
struct query<messages::SessionList> : session_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::SessionList& request,
                           const messages::filter::expression&, messages::Sessions& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::SessionList& request);
  static std::uint64_t version(const storage::read_transaction& txn, const messages::SessionList&);
};

template <>
struct query<messages::TxnRead> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn, const messages::TxnRead& request,
                           const messages::filter::expression&, messages::TxnReadReply& out);
  static watch_interest interest(const storage::read_transaction&, const messages::TxnRead&);
};

}  // namespace troupe::actors::reads
