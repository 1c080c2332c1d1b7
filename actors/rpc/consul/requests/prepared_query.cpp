// Prepared queries, which the servers execute with their failover.
#include "actors/rpc/consul/exchange.hpp"
#include "messages/prepared_query/query.pb.h"
#include "messages/proposal.pb.h"

namespace troupe::actors::consul {

namespace {

void set_query(exchange& with, const m::PreparedQuerySet& command, m::CommandResult& out) {
  const auto* operation = command.create() ? "create" : "update";
  out.set_query_id(with.write("PreparedQuery.Apply",
                              object({{"Op", operation}, {"Query", with.encode(command.query())}}))
                       ->bytes);
  out.set_done(true);
}

void delete_query(exchange& with, const m::PreparedQueryDelete& /*command*/,
                  m::CommandResult& out) {
  with.write("PreparedQuery.Apply", object({{"Op", "delete"}, {"Query", with.arguments()}}));
  out.set_done(true);
}

void get_query(exchange& with, const m::PreparedQueryGet& /*request*/, m::PreparedQueries& out) {
  with.query_into("PreparedQuery.Get", with.arguments(), out, "queries=Queries");
  with.recover(m::errc::not_found);
}

void execute_query(exchange& with, const m::PreparedQueryExecute& request,
                   m::PreparedQueryResult& out) {
  auto arguments = with.arguments();
  set(arguments, "Agent",
      object({{"Datacenter", with.agent().datacenter}, {"Node", request.agent_node()}}));
  set(arguments, "Source",
      object({{"Datacenter", with.datacenter()},
              {"Node", request.options().near()},
              {"Ip", request.source_address()}}));
  with.query_into(
      request.has_definition() ? "PreparedQuery.ExecuteRemote" : "PreparedQuery.Execute",
      std::move(arguments), out,
      "service=Service instances=Nodes dns=DNS datacenter=Datacenter "
      "failovers=Failovers peer=PeerName");
  out.set_known(!with.recover(m::errc::not_found));
}

void explain_query(exchange& with, const m::PreparedQueryExplain& /*request*/,
                   m::PreparedQueryExplained& out) {
  with.query_into("PreparedQuery.Explain", with.arguments(), out, "query=Query");
  out.set_known(!with.recover(m::errc::not_found));
}

}  // namespace

void add_prepared_query_rows(request_table& table) {
  table.query<m::PreparedQueriesQuery>("", "PreparedQuery.List", "queries=Queries");
  table.coded("id=QueryID", get_query);
  table.coded(
      "id_or_name=QueryIDOrName limit=Limit connect=Connect source_address agent_node shuffle_seed "
      "definition=Query",
      execute_query);
  table.coded("id_or_name=QueryIDOrName", explain_query);
  table.coded("query create", set_query);
  table.coded("id=ID", delete_query);
}

}  // namespace troupe::actors::consul
