// The routes of this folder's endpoints.
#include "gateway/http/route_table.hpp"
#include "gateway/http/topology/topology.hpp"

namespace troupe::gateway::routing {

namespace {

// The agent's own default_intention_policy says nothing about another datacenter.
template <class Endpoint>
void serve_topology(gateway& self, exchange& what) {
  auto query = Endpoint::parse(what.request);
  if (!query)
    return respond(self, what, render_failure(query.error()));
  const auto& policy = options_of(self).default_intention_policy;
  if (!policy.empty() && query->viewpoint().datacenter() == what.request.datacenter)
    query->mutable_viewpoint()->set_default_allow(policy == "allow");
  serve_parsed<Endpoint>(self, what, *query);
}

// clang-format off
constexpr route all_topology_routes[] = {
    {"/v1/internal/ui/topology", {{{GET, &serve_topology<mesh_topology>}}}},
    {"/v1/internal/ui/service-topology/", {{{GET, &serve_topology<service_topology>}}}},
    {"/v1/internal/ui/datacenter", {{get<datacenter_status>}}},
};
// clang-format on

}  // namespace

route_table topology_routes() {
  return all_topology_routes;
}

}  // namespace troupe::gateway::routing
