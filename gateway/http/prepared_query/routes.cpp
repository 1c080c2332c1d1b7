// The routes of this folder's endpoints.
#include "gateway/http/operation.hpp"
#include "gateway/http/prepared_query/query.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway::routing {

namespace {

void read_query_path(gateway& self, exchange& what) {
  if (is_query_execution(what.request))
    serve<query_execute>(self, what);
  else if (is_query_explanation(what.request))
    serve<query_explain>(self, what);
  else
    serve<query_get>(self, what);
}

// What asks a query takes a GET alone.
template <class Endpoint>
void write_query_path(gateway& self, exchange& what) {
  if (!is_query_execution(what.request) && !is_query_explanation(what.request))
    return serve<Endpoint>(self, what);
  refuse_all_but_get(self, what);
}

constexpr audited_fields prepared_query_objects[] = {
    {"PreparedQuery", "query", "name", ""},
    {"QueryService", "service", "service", ""},
};
constexpr route_traits stored_prepared_query_route{body_kind::stored, admit_as::method,
                                                   prepared_query_objects};
constexpr route_traits one_prepared_query_route = [] {
  auto traits = stored_prepared_query_route;
  traits.is_prepared_query = true;
  return traits;
}();

// clang-format off
constexpr operation prepared_query_operations[] = {
    {section::prepared_queries, "GET /v1/query", serve<query_list>,
     {.summary = "List prepared queries", .acl = "filtered by query:read", .query = "@blocking",
      .response = "PreparedQuery[]"}},
    {section::prepared_queries, "POST /v1/query", serve<query_create>, stored_prepared_query_route,
     {.summary = "Create a prepared query", .acl = "query:write for a named query or a template", .query = "dc",
      .body = "PreparedQuery", .response = "CreatedID"}},
    {section::prepared_queries, "GET /v1/query/{id}", read_query_path,
     {.summary = "Read a prepared query", .acl = "query:read for a named query or a template", .query = "@blocking",
      .response = "PreparedQuery[]"}},
    {section::prepared_queries, "GET /v1/query/{id}/execute", read_query_path,
     {.summary = "Execute a prepared query, by ID or name",
      .acl = "filtered by node:read and service:read of the query's token, or else the caller's",
      .query = "@read @failover @merged near limit connect cached/ignored", .response = "QueryExecution"}},
    {section::prepared_queries, "GET /v1/query/{id}/explain", read_query_path,
     {.summary = "Render the query that a name resolves to", .acl = "query:read", .query = "@read",
      .response = "QueryExplanation"}},
    {section::prepared_queries, "PUT /v1/query/{id}", write_query_path<query_update>, one_prepared_query_route,
     {.summary = "Replace a prepared query", .acl = "query:write on the old and the new name", .query = "dc",
      .body = "PreparedQuery"}},
    {section::prepared_queries, "DELETE /v1/query/{id}", write_query_path<query_delete>, one_prepared_query_route,
     {.summary = "Delete a prepared query", .acl = "query:write for a named query or a template", .query = "dc"}},
};

constexpr api_definition prepared_query_definitions[] = {
    define_parameter("cached/ignored", "flag", "Accepted for compatibility. The response always comes from a server."),
    define_parameter("connect", "boolean", "Return mesh-capable instances only."),
    define_schema("QueryExecution",
        "+QueryMetaFields Service:string Nodes:CheckServiceNode[] DNS:QueryDns Datacenter:string PeerName:string "
        "Failovers:integer"),
    define_schema("QueryExplanation", "+QueryMetaFields Query:PreparedQuery"),
};
// clang-format on

}  // namespace

route_table prepared_query_routes() {
  return {prepared_query_operations, prepared_query_definitions};
}

}  // namespace troupe::gateway::routing
