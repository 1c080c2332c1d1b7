// The routes of this folder's endpoints.
#include "gateway/http/operation.hpp"
#include "gateway/http/serve.hpp"
#include "gateway/http/topology/metrics_proxy.hpp"
#include "gateway/http/topology/topology.hpp"

namespace troupe::gateway::routing {

namespace {

// The agent's own default_intention_policy says nothing about another datacenter.
template <class Endpoint>
void serve_with_policy(gateway& self, exchange& what, google::protobuf::Message& parsed) {
  auto& query = static_cast<typename Endpoint::message&>(parsed);
  const auto& policy = options_of(self).default_intention_policy;
  if (!policy.empty() && query.viewpoint().datacenter() == what.request.datacenter)
    query.mutable_viewpoint()->set_default_allow(policy == "allow");
  serve_parsed<Endpoint>(self, what, query);
}

template <class Endpoint>
void serve_topology(gateway& self, exchange& what) {
  static constexpr body_parser parser{parser_of<Endpoint>.parse, &serve_with_policy<Endpoint>};
  if (what.parse_elsewhere != nullptr)
    return what.parse_elsewhere(self, what, parser);
  auto query = Endpoint::parse(what.request);
  if (!query)
    return respond(self, what, render_failure(query.error()));
  parser.serve(self, what, *query);
}

constexpr audited_fields traffic_objects[] = {{"TrafficReport", "service", "service", ""}};
constexpr route_traits traffic_route{body_kind::stored, admit_as::read, traffic_objects};
constexpr route_traits intention_impact_route{body_kind::config_entry, admit_as::read, url_only};

// clang-format off
constexpr operation topology_operations[] = {
    {section::internal, "GET /v1/internal/ui/topology", serve_topology<mesh_topology>,
     {.summary = "Read the graph of the service mesh",
      .description = "An edge for each declared upstream, gateway service, intention and observed pair. From and To "
                     "are positions in Services.", .acl = "filtered by node:read, service:read and intention:read",
      .query = "@blocking", .response = "Topology"}},
    {section::internal, "GET /v1/internal/ui/service-topology/{service}", serve_topology<service_topology>,
     {.summary = "List a service's upstreams and downstreams",
      .acl = "service:read on the service; filtered by node:read and service:read", .query = "@blocking kind/topology!",
      .response = "ServiceTopology"}},
    {section::internal, "GET /v1/internal/ui/traffic", serve<mesh_traffic>,
     {.summary = "Read the recent traffic that built-in proxies reported",
      .acl = "filtered by intention:read on the destination", .query = "dc", .response = "Traffic"}},
    {section::internal, "PUT /v1/internal/ui/traffic", serve<traffic_report>, traffic_route,
     {.summary = "Report 10 seconds of a proxy's traffic", .acl = "service:write", .query = "dc",
      .body = "TrafficReport", .response = "boolean"}},
    {section::internal, "POST /v1/internal/ui/intention-impact", serve_topology<intention_impact>, intention_impact_route,
     {.summary = "List the observed traffic that a service-intentions entry would cut",
      .description = "It writes nothing.", .acl = "filtered by intention:read on the destination", .query = "dc merge",
      .body = "ServiceIntentions", .response = "IntentionImpact"}},
    {section::internal, "GET /v1/internal/ui/metrics-proxy/{path}", serve_metrics_proxy,
     {.summary = "Query the metrics server of ui_config.metrics_proxy",
      .description = "All query parameters but token are forwarded.", .acl = "node:read and service:read on all names",
      .response = "object"}},
    {section::internal, "GET /v1/internal/ui/datacenter", serve<datacenter_status>,
     {.summary = "Report each server's state, certificate expiry and last snapshot",
      .description = "It needs no leader.", .acl = "operator:read", .query = "dc", .response = "DatacenterStatus"}},
};

constexpr api_definition topology_definitions[] = {
    define_parameter("kind/topology", "string", "Empty for a service, or ingress-gateway."),
    define_parameter("merge", "flag",
        "Change only the sources in the body. One without Action or Permissions is deleted."),
};
// clang-format on

}  // namespace

route_table topology_routes() {
  return {topology_operations, topology_definitions};
}

}  // namespace troupe::gateway::routing
