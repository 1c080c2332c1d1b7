// What a prepared query is under a name, and which instances of its service it gives here. Where
// else to look is the router's concern.
#pragma once

#include <string_view>

#include "actors/blocking_query/query.hpp"
#include "messages/prepared_query/query.pb.h"
#include "messages/result.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::reads {

class acl_view;

// By id or name, templates rendered. Unset `query` in the answer: there is none. Fails with
// errc::failed and Consul's text if there is one that cannot be asked so.
struct resolved_query {
  bool known = false;
  messages::PreparedQuery query;
};
messages::result<resolved_query> resolve_query(const storage::read_transaction& txn,
                                               std::string_view id_or_name);

// The healthy instances that the query means: shuffled, then nearest first if it is to be near to
// something, at most as many as the request says. A token stored in the query replaces the
// caller's.
void execute_query(const storage::read_transaction& txn, const messages::PreparedQuery& query,
                   const messages::PreparedQueryExecute& request, acl_view& view,
                   const list_output<messages::PreparedQueryResult>& to);

}  // namespace troupe::actors::reads
