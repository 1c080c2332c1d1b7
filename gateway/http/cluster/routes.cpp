// The routes of this folder's endpoints.
#include "gateway/http/cluster/operator.hpp"
#include "gateway/http/cluster/replication.hpp"
#include "gateway/http/cluster/status.hpp"
#include "gateway/http/cluster/upgrade.hpp"
#include "gateway/http/route_table.hpp"
#include "messages/problems/problems.pb.h"

namespace troupe::gateway::routing {

namespace {

struct problem_list {
  using message = m::LocalProblemsQuery;
  using reply = m::ProblemList;
  static api_response render(reply& list, const api_request& http) {
    return json_response(list, http.pretty);
  }
};

// The monitor has its own timeouts, after which it responds with what this agent knows.
void serve_problems(gateway& self, exchange& what) {
  auto query = write_request<m::ProblemsQuery>(what.request);
  if (!query)
    return respond(self, what, render_failure(query.error()));
  m::LocalProblemsQuery local;
  *local.mutable_query() = *std::move(query);
  const auto ticket = wait_for_answer(self, what, target::problems, local, 3 * answer_margin);
  ask(self, ticket, target::problems, local, renderer_of<problem_list>);
}

constexpr method_handler get_utilization{http_method::get, &refuse_utilization};

constexpr route_traits snapshot_route{body_kind::snapshot, admit_as::method, url_only};

// clang-format off
constexpr route all_cluster_routes[] = {
    {"/v1/status/leader", {{get<status_leader>}}, priority_route},
    {"/v1/status/peers", {{get<status_peers>}}, priority_route},
    {"/v1/status/problems", {{{GET, &serve_problems}}}, priority_route},
    {"/v1/snapshot", {{{GET, &save_snapshot}, {PUT, &restore_snapshot}}}, snapshot_route},
    {"/v1/operator/raft/configuration", {{get<raft_configuration>}}},
    {"/v1/operator/raft/transfer-leader", {{post<raft_transfer_leader>}}, plain_route},
    {"/v1/operator/raft/peer", {{del<raft_remove_peer>}}, plain_route},
    {"/v1/operator/autopilot/configuration",
     {{get<autopilot_configuration>, put<autopilot_configure>}}, plain_route},
    {"/v1/operator/autopilot/health", {{get<autopilot_health>}}},
    {"/v1/operator/autopilot/state", {{get<autopilot_state>}}},
    {"/v1/operator/cluster/adopt", {{put<cluster_adopt>}}, plain_route},
    {"/v1/operator/replication", {{get<replication_status>}}},
    {"/v1/operator/replication/source/", {{put<replication_accept_source>}}, plain_route},
    {"/v1/operator/upgrade/status", {{get<upgrade_status>}}},
    {"/v1/operator/upgrade/finalize", {{put<upgrade_finalize>}}, plain_route},
    {"/v1/operator/utilization", {{get_utilization}}},
};
// clang-format on

}  // namespace

route_table cluster_routes() {
  return all_cluster_routes;
}

}  // namespace troupe::gateway::routing
