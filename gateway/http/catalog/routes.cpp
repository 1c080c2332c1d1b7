// The routes of this folder's endpoints.
#include "actors/catalog/imported/requests.hpp"
#include "actors/external_check/requests.hpp"
#include "actors/runtime/outside.hpp"
#include "gateway/http/catalog/catalog.hpp"
#include "gateway/http/catalog/coordinate.hpp"
#include "gateway/http/catalog/health.hpp"
#include "gateway/http/catalog/overview.hpp"
#include "gateway/http/catalog/serve_failure_patterns.hpp"
#include "gateway/http/catalog/timeline.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/operation.hpp"
#include "gateway/http/serve.hpp"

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

struct imported_services : endpoint<m::ImportedServicesQuery> {
  static api_response render(reply& answer, const api_request& http) {
    return list_response(answer.meta(), answer.services(), http, {.effective_consistency = false});
  }
};

struct external_checks_status : endpoint<m::ExternalChecksQuery> {};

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
constexpr operation catalog_operations[] = {
    {section::catalog, "PUT /v1/catalog/register", serve<catalog_register>, stored_catalog_route,
     {.summary = "Register a node, service or check in the catalog",
      .acl = "node:write for the node and its checks, service:write for a service and its checks", .query = "dc",
      .body = "RegisterRequest", .response = "boolean"}},
    {section::catalog, "PUT /v1/catalog/deregister", serve<catalog_deregister>, small_catalog_route,
     {.summary = "Remove a node, service or check from the catalog",
      .acl = "node:write, or service:write for a service and its checks", .query = "dc", .body = "DeregisterRequest",
      .response = "boolean"}},
    {section::catalog, "GET /v1/catalog/datacenters", serve<catalog_datacenters>,
     {.summary = "List datacenters, nearest first", .acl = "none", .query = "@cached", .response = "string[]"}},
    {section::catalog, "GET /v1/catalog/nodes", serve<catalog_nodes>,
     {.summary = "List nodes", .acl = "filtered by node:read", .query = "@blocking @imported @nodes stream",
      .response = "Node[]"}},
    {section::catalog, "GET /v1/catalog/services", serve<catalog_services>,
     {.summary = "List service names with their tags", .acl = "filtered by service:read",
      .query = "@blocking @imported @merged @cached filter node-meta stream", .response = "string[]{}"}},
    {section::catalog, "GET /v1/catalog/service/{service}", serve<catalog_service>,
     {.summary = "List a service's instances", .acl = "filtered by node:read and service:read",
      .query = "@blocking @cached @instances", .response = "ServiceNode[]"}},
    {section::catalog, "GET /v1/catalog/connect/{service}", serve<catalog_connect>,
     {.summary = "List a service's proxies and mesh-native instances", .acl = "filtered by node:read and service:read",
      .query = "@blocking @cached @instances", .response = "ServiceNode[]"}},
    {section::catalog, "GET /v1/catalog/node/{node}", serve<catalog_node>,
     {.summary = "Read a node and its services, by ID", .acl = "filtered by node:read and service:read",
      .query = "@blocking @imported filter", .response = "NodeServiceMap?"}},
    {section::catalog, "GET /v1/catalog/node-services/{node}", serve<catalog_node_services>,
     {.summary = "Read a node and its services, as a list", .acl = "filtered by node:read and service:read",
      .query = "@blocking @imported filter merge-central-config", .response = "NodeServiceList"}},
    {section::health, "GET /v1/health/node/{node}", serve<health_node>,
     {.summary = "List a node's checks", .acl = "filtered by node:read and service:read",
      .query = "@blocking @imported filter", .response = "HealthCheck[]"}},
    {section::health, "GET /v1/health/checks/{service}", serve<health_checks>,
     {.summary = "List a service's checks", .acl = "filtered by node:read and service:read",
      .query = "@blocking @nodes @imported stream", .response = "HealthCheck[]"}},
    {section::health, "GET /v1/health/state/{state}", serve<health_state>,
     {.summary = "List checks by state: passing, warning, critical or any",
      .acl = "filtered by node:read and service:read", .query = "@blocking @imported @nodes stream",
      .response = "HealthCheck[]"}},
    {section::health, "GET /v1/health/services", serve<health_services>,
     {.summary = "List the instances of all services with their checks",
      .acl = "filtered by node:read and service:read", .query = "@blocking @paged filter node-meta tag passing stream",
      .response = "CheckServiceNode[]"}},
    {section::health, "GET /v1/health/service/{service}", serve<health_service>,
     {.summary = "List a service's instances with their checks", .acl = "filtered by node:read and service:read",
      .query = "@blocking @cached @instances @failover passing", .response = "CheckServiceNode[]"}},
    {section::health, "GET /v1/health/connect/{service}", serve<health_connect>,
     {.summary = "List a service's proxies and mesh-native instances with their checks",
      .acl = "service:read on the service; filtered by node:read and service:read",
      .query = "@blocking @cached @instances passing", .response = "CheckServiceNode[]"}},
    {section::health, "GET /v1/health/ingress/{service}", serve<health_ingress>,
     {.summary = "List a service's ingress gateways with their checks",
      .acl = "service:read on the service; filtered by node:read and service:read",
      .query = "@blocking @cached @instances passing", .response = "CheckServiceNode[]"}},
    {section::health, "GET /v1/health/patterns/{service}", serve_failure_patterns,
     {.summary = "Say what a service's failing instances have in common",
      .acl = "filtered by node:read, service:read and key:read", .query = "@read", .response = "FailurePatterns"}},
    {section::catalog, "GET /v1/imported-services", serve<imported_services>,
     {.summary = "List the services that cluster peers export to this cluster", .acl = "mesh:read",
      .query = "@blocking filter", .response = "ImportedService[]"}},
    {section::catalog, "GET /v1/timeline", read_timeline,
     {.summary = "List recent changes of health, membership, leadership and tracked keys",
      .acl = "filtered by read access to each entry's subject; operator:read for elections, peering:read for peerings",
      .query = "@blocking @paged filter kind/timeline since node/timeline service/timeline check new stream",
      .response = "TimelineEntry[]"}},
    {section::coordinates, "GET /v1/coordinate/datacenters", serve_coordinates<coordinate_datacenters>,
     {.summary = "List the WAN coordinates of servers", .acl = "none", .response = "DatacenterMap[]"}},
    {section::coordinates, "GET /v1/coordinate/nodes", serve_coordinates<coordinate_nodes>,
     {.summary = "List the LAN coordinates of nodes", .acl = "filtered by node:read", .query = "@blocking segment",
      .response = "CoordinateEntry[]"}},
    {section::coordinates, "GET /v1/coordinate/node/{node}", serve_coordinates<coordinate_node>,
     {.summary = "Read a node's LAN coordinates", .acl = "node:read", .query = "@blocking segment",
      .response = "CoordinateEntry[]"}},
    {section::coordinates, "PUT /v1/coordinate/update", serve_coordinates<coordinate_update>, small_catalog_route,
     {.summary = "Set a node's LAN coordinate", .acl = "node:write", .query = "dc", .body = "CoordinateUpdateBody"}},
    {section::operator_, "GET /v1/operator/external-checks", serve<external_checks_status>,
     {.summary = "Read how the checks of external nodes are shared among agents", .acl = "operator:read", .query = "dc",
      .response = "ExternalChecksStatus"}},
    {section::operator_, "GET /v1/operator/usage", serve_usage,
     {.summary = "Count nodes, services and instances", .acl = "operator:read", .query = "@blocking global",
      .response = "UsageReport"}},
    {section::internal, "GET /v1/internal/ui/services", serve<services_overview>,
     {.summary = "Summarize all services", .acl = "filtered by node:read and service:read",
      .query = "@blocking @imported filter failing changed stream", .response = "ServiceOverview[]",
      .headers = "X-Troupe-Changed-Since"}},
    {section::internal, "GET /v1/internal/ui/nodes", read_nodes_overview,
     {.summary = "List nodes with their services and checks", .description = "?stream requires ?summary.",
      .acl = "filtered by node:read and service:read", .query = "@blocking @imported filter summary stream",
      .response = "NodeOverview[]|NodeSummary[]"}},
    {section::internal, "GET /v1/internal/ui/node/{node}", serve<node_overview>,
     {.summary = "Read a node with its services and checks", .acl = "filtered by node:read and service:read",
      .query = "@blocking @imported", .response = "NodeOverview"}},
    {section::internal, "GET /v1/internal/ui/catalog-overview", serve<catalog_overview>,
     {.summary = "Count nodes, services and checks by health", .acl = "operator:read", .query = "@read",
      .response = "CatalogOverview"}},
    {section::not_available, "GET /v1/internal/ui/gateway-intentions/{gateway}", refuse_mesh_page,
     {.description = "Only Consul's UI uses it: 501."}},
};

constexpr api_definition catalog_definitions[] = {
    define_group("nodes", "filter near node-meta"),
    define_group("imported", "peer", "X-Troupe-Peer-Age"),
    define_group("instances", "@nodes @imported @merged tag merge-central-config stream"),
    define_parameter("changed", "flag", "With ?index, return only the services that changed."),
    define_parameter("check", "string", "Only entries about this check ID."),
    define_parameter("failing", "flag",
        "Include FailingCount, and count sidecars as part of their instances. With ?changed, a proxy's row without "
        "instances means that it is no longer listed."),
    define_parameter("global", "flag", "Include every datacenter."),
    define_parameter("kind/timeline", "string[]", "Only entries of these kinds."),
    define_parameter("merge-central-config", "flag", "Merge proxy-defaults and service-defaults into proxies."),
    define_parameter("new", "flag", "Only entries after ?index."),
    define_parameter("node-meta", "string[]", "Only nodes with this metadata, as key:value."),
    define_parameter("node/timeline", "string", "Only entries about this node."),
    define_parameter("passing", "boolean", "Only instances whose checks all pass. An empty value means true."),
    define_parameter("service/timeline", "string", "Only entries about this service."),
    define_parameter("since", "string", "A duration such as 10m, or an RFC 3339 time."),
    define_parameter("summary", "flag",
        "Return counts instead of services and checks. InstanceCount leaves out sidecars."),
    define_parameter("tag", "string[]", "Only instances with all of these tags."),
    define_header("X-Troupe-Peer-Age",
        "With ?peer, while the peering is FAILING: seconds since its imports were current."),
    define_header("X-Troupe-Changed-Since", "With ?changed: the response holds only changes after this index."),
    define_schema("NodeServiceList", "Node:Node? Services:NodeService[]?"),
    define_schema("NodeServiceMap", "Node:Node Services:NodeService{}"),
    define_schema("UsageReport", "+Usage +QueryMetaFields"),
    define_required("NodeOverview", "Services"),
    define_required("NodeSummary", "InstanceCount"),
};
// clang-format on

}  // namespace

route_table catalog_routes() {
  return {catalog_operations, catalog_definitions};
}

}  // namespace troupe::gateway::routing
