#include "actors/prepared_query/prepared_queries.hpp"

#include "actors/blocking_query/acl_view.hpp"
#include "actors/prepared_query/query_execution.hpp"
#include "actors/prepared_query/requests.hpp"
#include "storage/change_set.hpp"
#include "storage/prepared_query/read_query.hpp"
#include "storage/prepared_query/tables.hpp"

namespace troupe::actors::reads {

namespace m = messages;
using m::filter::expression;
using storage::read_transaction;

namespace {

constexpr std::uint64_t index_of_none = 1;

// It names no rule, because that would reveal the name of the query.
const m::failure query_denied{m::errc::forbidden, "Permission denied"};

watch_interest in_all() {
  return {.topics = {storage::topics::prepared_queries}, .prefixes = {}};
}

}  // namespace

std::uint64_t query<m::PreparedQueriesQuery>::run(const read_transaction& txn,
                                                  const m::PreparedQueriesQuery&, const expression&,
                                                  m::PreparedQueries& out) {
  return storage::read_prepared_queries(txn, out);
}

watch_interest query<m::PreparedQueriesQuery>::interest(const read_transaction&,
                                                        const m::PreparedQueriesQuery&) {
  return in_all();
}

std::uint64_t query<m::PreparedQueryGet>::run(const read_transaction& txn,
                                              const m::PreparedQueryGet& request, const expression&,
                                              acl_view& view, m::PreparedQueries& out) {
  const auto found_at = storage::read_prepared_query(txn, request.id(), out);
  if (out.queries().empty() || view.manages_acls())
    return found_at;
  auto& found = *out.mutable_queries(0);
  if (has_acl_name(found) && !view.may_read(resource::query, found.name()))
    view.refuse(query_denied);
  if (!found.token().empty())
    found.set_token(hidden_secret);
  return found_at;
}

watch_interest query<m::PreparedQueryGet>::interest(const read_transaction&,
                                                    const m::PreparedQueryGet&) {
  return in_all();
}

std::uint64_t query<m::PreparedQueryExecute>::run(const read_transaction& txn,
                                                  const m::PreparedQueryExecute& request,
                                                  const expression&, acl_view& view,
                                                  const list_output<m::PreparedQueryResult>& to) {
  auto& out = to.reply;
  if (request.has_definition()) {
    out.set_known(true);
    execute_query(txn, request.definition(), request, view, to);
    return index_of_none;
  }
  const auto found = resolve_query(txn, request.id_or_name());
  if (!found) {
    out.set_refused(found.error().detail);
  } else if (found->known &&
             (!request.datacenters().empty() || !found->query.service().datacenters().empty())) {
    out.set_known(true);
    auto& wanted = *(*out.mutable_definition() = found->query).mutable_service();
    if (!request.datacenters().empty())
      *wanted.mutable_datacenters() = request.datacenters();
    // Its author lent the token for the places that the query names.
    if (!request.datacenters().empty() && !found->query.token().empty())
      view.refuse({m::errc::forbidden,
                   "Permission denied: a query with its own token takes datacenters only from its "
                   "Service.Datacenters"});
  } else if (found->known) {
    out.set_known(true);
    execute_query(txn, found->query, request, view, to);
    if (out.instances().empty() && found->query.service().has_failover())
      *out.mutable_definition() = found->query;
  }
  return index_of_none;
}

watch_interest query<m::PreparedQueryExecute>::interest(const read_transaction&,
                                                        const m::PreparedQueryExecute&) {
  return {};
}

std::uint64_t query<m::PreparedQueryExplain>::run(const read_transaction& txn,
                                                  const m::PreparedQueryExplain& request,
                                                  const expression&, acl_view& view,
                                                  m::PreparedQueryExplained& out) {
  auto found = resolve_query(txn, request.id_or_name());
  if (!found) {
    out.set_refused(found.error().detail);
  } else if (found->known) {
    out.set_known(true);
    *out.mutable_query() = std::move(found->query);
    view.filter(out);
    if (!out.known())
      view.refuse(query_denied);
  }
  return index_of_none;
}

watch_interest query<m::PreparedQueryExplain>::interest(const read_transaction&,
                                                        const m::PreparedQueryExplain&) {
  return {};
}

}  // namespace troupe::actors::reads
