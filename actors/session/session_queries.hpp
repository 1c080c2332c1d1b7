// The queries of sessions.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/session/session.pb.h"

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

}  // namespace troupe::actors::reads
