// The routes of this folder's endpoints.
#include "gateway/http/route_table.hpp"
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
constexpr route all_topology_routes[] = {
    {"/v1/internal/ui/topology", {{{GET, &serve_topology<mesh_topology>}}}},
    {"/v1/internal/ui/service-topology/", {{{GET, &serve_topology<service_topology>}}}},
    {"/v1/internal/ui/traffic", {{get<mesh_traffic>, put<traffic_report>}}, traffic_route},
    {"/v1/internal/ui/intention-impact", {{{POST, &serve_topology<intention_impact>}}}, intention_impact_route},
    {"/v1/internal/ui/metrics-proxy/", {{{GET, &serve_metrics_proxy}}}},
    {"/v1/internal/ui/datacenter", {{get<datacenter_status>}}},
};
// clang-format on

}  // namespace

route_table topology_routes() {
  return all_topology_routes;
}

}  // namespace troupe::gateway::routing
