// Registers the requests of prepared queries, and defines what the router does with them.
#include <memory>
#include <utility>

#include "actors/prepared_query/prepared_queries.hpp"
#include "actors/prepared_query/query_failover.hpp"
#include "actors/prepared_query/requests.hpp"
#include "actors/rpc/request_types.hpp"
#include "actors/rpc/stored_rows.hpp"
#include "storage/prepared_query/read_query.hpp"

namespace troupe::actors {

void rule<m::PreparedQueryExecute>::redirect(m::PreparedQueryExecute& request,
                                             const router::router_state& router) {
  if (!request.datacenters().empty() && !router.is_client())
    request.mutable_context()->clear_datacenter();
}

early_response<m::PreparedQueryResult> rule<m::PreparedQueryExecute>::settle(
    m::PreparedQueryExecute& request, const router::settling& here) {
  if (request.shuffle_seed() == 0 && here.random_number)
    request.set_shuffle_seed(here.random_number());
  return std::nullopt;
}

// Its own datacenter first, then those that it names for when nothing is healthy here.
bool rule<m::PreparedQueryExecute>::route(m::PreparedQueryExecute& request,
                                          router::router_state& router) {
  const auto& given = router.needs();
  auto promise = router.make_response_promise<m::PreparedQueryResult>();
  const auto query = std::make_shared<router::query_failover<router::router_state>>(
      router, router.keep_alive(), router.own_node().datacenter, std::move(request), promise);
  query->ask_here(given.state_reader, given.others.datacenters);
  return true;
}

std::string rule<m::PreparedQueryExecute>::unresolved_token(const m::PreparedQueryExecute& request,
                                                            const router::router_state& router) {
  auto& rules = *router.own_node().access;
  const auto unresolved = [&](const std::string& secret) {
    return rules.needs_resolution(secret) ? secret : std::string();
  };
  if (auto own = unresolved(presented_token(request.context())); !own.empty())
    return own;
  if (request.has_definition())
    return unresolved(request.definition().token());
  const auto query = read_state(rules, [&](const auto& txn) {
    auto found = storage::find_query_by_id(txn, request.id_or_name());
    if (!found)
      found = storage::find_query_by_name(txn, request.id_or_name());
    return found ? found : storage::find_query_template(txn, request.id_or_name());
  });
  return query && *query ? unresolved((*query)->token()) : std::string();
}

template void add_request_types<prepared_query_requests>(request_types& all);

}  // namespace troupe::actors
