// The routes of this folder's endpoints.
#include "gateway/http/cluster/operator.hpp"
#include "gateway/http/cluster/replication.hpp"
#include "gateway/http/cluster/status.hpp"
#include "gateway/http/cluster/upgrade.hpp"
#include "gateway/http/operation.hpp"
#include "gateway/http/read_options.hpp"
#include "gateway/http/serve.hpp"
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

struct cluster_discard : endpoint<m::DiscardCluster> {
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

constexpr route_traits snapshot_route{body_kind::snapshot, admit_as::method, url_only};

// clang-format off
constexpr operation cluster_operations[] = {
    {section::operator_, "GET /v1/status/leader", serve<status_leader>, priority_route,
     {.summary = "Read the Raft leader's address; empty if there is none", .acl = "none", .query = "dc",
      .response = "string"}},
    {section::operator_, "GET /v1/status/peers", serve<status_peers>, priority_route,
     {.summary = "List the addresses of the Raft peers", .acl = "none", .query = "dc", .response = "string[]"}},
    {section::operator_, "GET /v1/status/problems", serve_problems, priority_route,
     {.summary = "List the problems of a datacenter, or of all with dc=*",
      .acl = "Filtered by node:read, service:read, operator:read and peering:read", .query = "dc",
      .response = "ProblemList"}},
    {section::operator_, "GET /v1/snapshot", save_snapshot,
     {.summary = "Save a snapshot", .acl = "acl:write", .query = "dc stale", .response = "application/x-gzip",
      .headers = "X-Consul-Index"}},
    {section::operator_, "PUT /v1/snapshot", restore_snapshot, snapshot_route,
     {.summary = "Restore a snapshot", .acl = "acl:write", .query = "dc force", .body = "application/octet-stream"}},
    {section::operator_, "GET /v1/operator/raft/configuration", serve<raft_configuration>,
     {.summary = "Read the Raft configuration", .acl = "operator:read", .query = "dc stale",
      .response = "RaftServerRows"}},
    {section::operator_, "POST /v1/operator/raft/transfer-leader", serve<raft_transfer_leader>, plain_route,
     {.summary = "Transfer the leadership", .acl = "operator:write", .query = "dc id", .response = "LeaderTransfer"}},
    {section::operator_, "DELETE /v1/operator/raft/peer", serve<raft_remove_peer>, plain_route,
     {.summary = "Remove a Raft peer, by ID or address", .acl = "operator:write", .query = "dc id address force"}},
    {section::operator_, "GET /v1/operator/autopilot/configuration", serve<autopilot_configuration>,
     {.summary = "Read the Autopilot configuration", .acl = "operator:read", .query = "@read",
      .response = "AutopilotConfiguration"}},
    {section::operator_, "PUT /v1/operator/autopilot/configuration", serve<autopilot_configure>, plain_route,
     {.summary = "Configure Autopilot", .acl = "operator:write", .query = "dc cas", .body = "AutopilotConfiguration",
      .response = "boolean", .returns = "false if ?cas failed."}},
    {section::operator_, "GET /v1/operator/autopilot/health", serve<autopilot_health>,
     {.summary = "Read the health of the servers", .acl = "operator:read", .query = "dc", .response = "AutopilotHealth",
      .statuses = {{{429, "A server is unhealthy.", "AutopilotHealth"}}}}},
    {section::operator_, "GET /v1/operator/autopilot/state", serve<autopilot_state>,
     {.summary = "Read Autopilot's state", .acl = "operator:read", .query = "dc", .response = "AutopilotReport"}},
    {section::operator_, "PUT /v1/operator/cluster/adopt", serve<cluster_adopt>, plain_route,
     {.summary = "Make agents accept a rebuilt cluster", .acl = "operator:write", .query = "dc",
      .response = "boolean"}},
    {section::operator_, "PUT /v1/operator/cluster/discard", serve<cluster_discard>, plain_route,
     {.summary = "Make the servers of a second cluster set their data aside and join this one",
      .description = "The token needs the permission in both clusters. Give either ?cluster or ?dry-run.",
      .acl = "operator:write", .query = "dc cluster dry-run/clusters force", .response = "ClusterDiscarded"}},
    {section::agent, "PUT /v1/agent/cluster/forget", serve_cluster_forget, plain_route,
     {.summary = "Accept an older state or another cluster", .acl = "agent:write", .query = "dc"}},
    {section::operator_, "GET /v1/operator/replication", serve<replication_status>,
     {.summary = "Read the status of replication between datacenters", .acl = "operator:read", .query = "dc",
      .response = "ReplicatorStatus[]"}},
    {section::operator_, "PUT /v1/operator/replication/source/{datacenter}", serve<replication_accept_source>, plain_route,
     {.summary = "Accept a rebuilt datacenter as the source of replication", .acl = "operator:write",
      .query = "dc cluster-id!", .response = "boolean"}},
    {section::operator_, "GET /v1/operator/upgrade/status", serve<upgrade_status>,
     {.summary = "List the feature level and each agent's troupe version",
      .description = "It needs no leader. Null means unknown. A client is listed only with node:read.",
      .acl = "operator:read", .query = "dc", .response = "UpgradeStatus"}},
    {section::operator_, "PUT /v1/operator/upgrade/finalize", serve<upgrade_finalize>, plain_route,
     {.summary = "Enable new features and give up the rollback",
      .description = "Refused with 409 while a server is older or does not respond.", .acl = "operator:write",
      .query = "dc", .response = "boolean"}},
    {section::not_available, "GET /v1/operator/utilization", refuse_utilization,
     {.description = "A Consul Enterprise feature: 404."}},
};

constexpr api_definition cluster_definitions[] = {
    define_parameter("address", "string", "Raft address of the server, as IP:port."),
    define_parameter("cluster", "string", "The other cluster, as the problem cluster_conflict names it."),
    define_parameter("cluster-id", "string", "The SourceClusterID that /v1/operator/replication shows."),
    define_parameter("dry-run/clusters", "flag", "List what each other cluster would lose, and discard none."),
    define_parameter("force", "flag",
        "Skip the safety check: restore a troupe snapshot of another datacenter, remove a Raft peer that the quorum "
        "needs, or discard a later recovery of this cluster."),
    define_parameter("id", "string", "Raft ID of the server."),
    define_schema("AutopilotHealth", "Healthy:boolean FailureTolerance:integer Servers:AutopilotServerHealth[]"),
    define_schema("AutopilotReport",
        "Healthy:boolean FailureTolerance:integer OptimisticFailureTolerance:integer Servers:AutopilotServer{} "
        "Leader:string Voters:string[] ReadReplicas:string[]"),
    define_schema("AutopilotServerHealth",
        "ID:string Name:string Address:string SerfStatus:string Version:string Leader:boolean LastContact:string "
        "LastTerm:integer LastIndex:integer Healthy:boolean Voter:boolean StableSince:string"),
    define_schema("LeaderTransfer", "Success:boolean"),
};
// clang-format on

}  // namespace

route_table cluster_routes() {
  return {cluster_operations, cluster_definitions};
}

}  // namespace troupe::gateway::routing
