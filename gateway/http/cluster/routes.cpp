// The routes of this folder's endpoints.
#include "gateway/http/cluster/operator.hpp"
#include "gateway/http/cluster/replication.hpp"
#include "gateway/http/cluster/status.hpp"
#include "gateway/http/cluster/upgrade.hpp"
#include "gateway/http/read_options.hpp"
#include "gateway/http/route_table.hpp"
#include "messages/cluster/monitor.pb.h"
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

struct cluster_discard {
  using message = m::DiscardCluster;
  using reply = m::ClusterDiscarded;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http) {
    const std::string_view cluster = http.value("cluster");
    const auto is_dry_run = parse_switch(http, "dry-run");
    const auto is_forced = parse_switch(http, "force");
    if (!is_dry_run || !is_forced)
      return is_dry_run ? is_forced.error() : is_dry_run.error();
    if (*is_dry_run && !cluster.empty())
      return m::failure{m::errc::bad_request, "?dry-run lists all other clusters: omit ?cluster"};
    if ((cluster.empty() && !*is_dry_run) ||
        cluster.find_first_not_of("0123456789abcdef-") != std::string_view::npos)
      return m::failure{m::errc::bad_request,
                        "?cluster must be the ID of a cluster that `troupe status` lists"};
    auto request = write_request<message>(http);
    if (!request)
      return request;
    request->set_cluster(std::string(cluster));
    request->set_dry_run(*is_dry_run);
    request->set_force(*is_forced);
    return request;
  }
  static api_response render(reply& done, const api_request& http) {
    return json_response(done, http.pretty);
  }
};

struct cluster_forget {
  using message = m::ForgetCluster;
  using reply = m::Done;
  static api_response render(reply& /*done*/, const api_request& /*http*/) { return {}; }
};

void serve_cluster_forget(gateway& self, exchange& what) {
  auto request = write_request<m::ForgetCluster>(what.request);
  if (!request)
    return respond(self, what, render_failure(request.error()));
  const auto ticket = wait_for_answer(self, what, target::cluster_monitor, *request, answer_margin);
  ask(self, ticket, target::cluster_monitor, *request, renderer_of<cluster_forget>);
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
    {"/v1/operator/cluster/discard", {{put<cluster_discard>}}, plain_route},
    {"/v1/agent/cluster/forget", {{{PUT, &serve_cluster_forget}}}, plain_route},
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
