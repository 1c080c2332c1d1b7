#include "actors/session/session_queries.hpp"

#include "storage/change_set.hpp"
#include "storage/read_indexes.hpp"
#include "storage/session/read_session.hpp"
#include "storage/session/tables.hpp"

namespace troupe::actors::reads {

using messages::NodeSessions;
using messages::SessionInfo;
using messages::SessionList;
using messages::Sessions;
using messages::filter::expression;
using storage::read_transaction;

std::uint64_t query<SessionInfo>::run(const read_transaction& txn, const SessionInfo& request,
                                      const expression&, Sessions& out) {
  return storage::read_session(txn, request.id(), out);
}

watch_interest query<SessionInfo>::interest(const read_transaction&, const SessionInfo& request) {
  return {.topics = {storage::topics::session(request.id())}, .prefixes = {}};
}

std::uint64_t query<NodeSessions>::run(const read_transaction& txn, const NodeSessions& request,
                                       const expression&, Sessions& out) {
  return storage::read_node_sessions(txn, request.node(), out);
}

watch_interest query<NodeSessions>::interest(const read_transaction&, const NodeSessions& request) {
  return {.topics = {storage::topics::sessions_of_node(request.node())}, .prefixes = {}};
}

std::uint64_t query<SessionList>::run(const read_transaction& txn, const SessionList&,
                                      const expression&, Sessions& out) {
  return storage::read_sessions(txn, out);
}

watch_interest query<SessionList>::interest(const read_transaction&, const SessionList&) {
  return {.topics = {storage::topics::sessions}, .prefixes = {}};
}

std::uint64_t query<SessionList>::version(const read_transaction& txn, const SessionList&) {
  return storage::largest_index(txn, {storage::index_names::sessions});
}

}  // namespace troupe::actors::reads
