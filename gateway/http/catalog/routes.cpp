// The routes of this folder's endpoints.
#include "actors/catalog/imported/requests.hpp"
#include "actors/external_check/requests.hpp"
#include "actors/runtime/outside.hpp"
#include "gateway/http/catalog/catalog.hpp"
#include "gateway/http/catalog/coordinate.hpp"
#include "gateway/http/catalog/health.hpp"
#include "gateway/http/catalog/overview.hpp"
#include "gateway/http/catalog/timeline.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/route_table.hpp"

namespace troupe::gateway::routing {

namespace {

void read_nodes_overview(gateway& self, exchange& what) {
  if (what.request.has("summary"))
    serve<node_summaries>(self, what);
  else
    serve<nodes_overview>(self, what);
}

// A stream tells each entry once.
void read_timeline(gateway& self, exchange& what) {
  settle_since(what.request, actors::unix_now_ns());
  if (!wants_stream(what))
    return serve<timeline_read>(self, what);
  what.request.query.push_back({"new", ""});
  serve_stream(self, what);
}

struct imported_services {
  using message = m::ImportedServicesQuery;
  using reply = m::ImportedServices;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http) { return read_query<message>(http); }
  static api_response render(reply& answer, const api_request& http) {
    return list_response(answer.meta(), answer.services(), http, {.effective_consistency = false});
  }
};

struct external_checks_status {
  using message = m::ExternalChecksQuery;
  using reply = m::ExternalChecksStatus;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http) { return write_request<message>(http); }
  static api_response render(reply& answer, const api_request& http) {
    return json_response(answer, http.pretty);
  }
};

constexpr method_handler get_mesh_page{http_method::get, &refuse_mesh_page};

constexpr audited_fields catalog_objects[] = {
    {"RegisterRequest", "node", "node", ""},
    {"DeregisterRequest", "node", "node", ""},
    {"DeregisterRequest", "service", "", "service_id"},
    {"DeregisterRequest", "check", "", "check_id"},
    {"Node", "node", "node", ""},
    {"NodeService", "service", "service", "id"},
    {"HealthCheck", "check", "name", "check_id"},
    {"ServiceProxy", "proxy-destination", "destination_service_name", ""},
    {"HealthCheck", "node", "node", ""},
    {"CoordinateEntry", "node", "node", ""},
};
constexpr route_traits stored_catalog_route{body_kind::stored, admit_as::method, catalog_objects};
constexpr route_traits small_catalog_route{body_kind::small, admit_as::method, catalog_objects};

// clang-format off
constexpr route all_catalog_routes[] = {
    {"/v1/catalog/register", {{put<catalog_register>}}, stored_catalog_route},
    {"/v1/catalog/deregister", {{put<catalog_deregister>}}, small_catalog_route},
    {"/v1/catalog/datacenters", {{get<catalog_datacenters>}}},
    {"/v1/catalog/nodes", {{get<catalog_nodes>}}},
    {"/v1/catalog/services", {{get<catalog_services>}}},
    {"/v1/catalog/service/", {{get<catalog_service>}}},
    {"/v1/catalog/connect/", {{get<catalog_connect>}}},
    {"/v1/catalog/node/", {{get<catalog_node>}}},
    {"/v1/catalog/node-services/", {{get<catalog_node_services>}}},
    {"/v1/health/node/", {{get<health_node>}}},
    {"/v1/health/checks/", {{get<health_checks>}}},
    {"/v1/health/state/", {{get<health_state>}}},
    {"/v1/health/services", {{get<health_services>}}},
    {"/v1/health/service/", {{get<health_service>}}},
    {"/v1/health/connect/", {{get<health_connect>}}},
    {"/v1/health/ingress/", {{get<health_ingress>}}},
    {"/v1/imported-services", {{get<imported_services>}}},
    {"/v1/timeline", {{{GET, &read_timeline}}}},
    {"/v1/coordinate/datacenters", {{{GET, &serve_coordinates<coordinate_datacenters>}}}},
    {"/v1/coordinate/nodes", {{{GET, &serve_coordinates<coordinate_nodes>}}}},
    {"/v1/coordinate/node/", {{{GET, &serve_coordinates<coordinate_node>}}}},
    {"/v1/coordinate/update", {{{PUT, &serve_coordinates<coordinate_update>}}}, small_catalog_route},
    {"/v1/operator/external-checks", {{get<external_checks_status>}}},
    {"/v1/operator/usage", {{{GET, &serve_usage}}}},
    {"/v1/internal/ui/services", {{get<services_overview>}}},
    {"/v1/internal/ui/nodes", {{{GET, &read_nodes_overview}}}},
    {"/v1/internal/ui/node/", {{get<node_overview>}}},
    {"/v1/internal/ui/catalog-overview", {{get<catalog_overview>}}},
    {"/v1/internal/ui/gateway-intentions/", {{get_mesh_page}}},
};
// clang-format on

}  // namespace

route_table catalog_routes() {
  return all_catalog_routes;
}

}  // namespace troupe::gateway::routing
