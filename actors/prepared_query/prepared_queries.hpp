// The queries about prepared queries. Listing and reading them may block; executing and explaining
// one never does, and its index is always 1, as in Consul 1.22.7.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/prepared_query/query.pb.h"

namespace troupe::actors::reads {

struct prepared_query_read {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
};

template <>
struct query<messages::PreparedQueriesQuery> : prepared_query_read {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::PreparedQueriesQuery&,
                           const messages::filter::expression&, messages::PreparedQueries& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::PreparedQueriesQuery&);
};

template <>
struct query<messages::PreparedQueryGet> : prepared_query_read {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::PreparedQueryGet& request,
                           const messages::filter::expression&, acl_view& view,
                           messages::PreparedQueries& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::PreparedQueryGet&);
};

template <>
struct query<messages::PreparedQueryExecute> : prepared_query_read {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::PreparedQueryExecute& request,
                           const messages::filter::expression&, acl_view& view,
                           const list_output<messages::PreparedQueryResult>& to);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::PreparedQueryExecute&);
};

template <>
struct query<messages::PreparedQueryExplain> : prepared_query_read {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::PreparedQueryExplain& request,
                           const messages::filter::expression&, acl_view& view,
                           messages::PreparedQueryExplained& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::PreparedQueryExplain&);
};

}  // namespace troupe::actors::reads
