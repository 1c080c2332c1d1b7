#include "gateway/http/cluster/operator.hpp"

#include <algorithm>
#include <chrono>

#include "gateway/http/read_options.hpp"
#include "messages/command.pb.h"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_time.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

namespace {

std::string text_of_time(std::int64_t unix_ns) {
  constexpr std::int64_t second = 1'000'000'000;
  std::string text;
  m::append_go_time(text, unix_ns / second * second);
  return text;
}

// The names of this page's fields are older than those of the state's.
void write_health(m::json_writer& out, const m::AutopilotServer& server) {
  out.begin_object();
  out.key("ID").text(server.id());
  out.key("Name").text(server.name());
  out.key("Address").text(server.address());
  out.key("SerfStatus").text(server.node_status());
  out.key("Version").text(server.version());
  out.key("Leader").boolean(server.status() == "leader");
  out.key("LastContact").text(m::to_go_duration(std::chrono::nanoseconds(server.last_contact())));
  out.key("LastTerm").number(server.last_term());
  out.key("LastIndex").number(server.last_index());
  out.key("Healthy").boolean(server.healthy());
  out.key("Voter").boolean(!server.read_replica());
  out.key("StableSince").text(text_of_time(server.stable_since()));
  out.end_object();
}

// Not written where there are none, as by Consul.
void write_replicas(m::json_writer& out, const m::AutopilotState& state) {
  const auto is_replica = [](const m::AutopilotServer& server) { return server.read_replica(); };
  if (std::none_of(state.servers().begin(), state.servers().end(), is_replica))
    return;
  out.key("ReadReplicas").begin_array();
  for (const auto& server : state.servers()) {
    if (is_replica(server))
      out.text(server.id());
  }
  out.end_array();
}

}  // namespace

// -- raft ------------------------------------------------------------------------

result<m::RaftServersQuery> raft_configuration::parse(api_request& http) {
  auto options = parse_read_options(http);
  if (!options)
    return options.error();
  m::RaftServersQuery query;
  *query.mutable_context() = context_of(http);
  query.set_stale(options->consistency() == m::STALE);
  return query;
}

result<m::OperateRaft> raft_remove_peer::parse(api_request& http) {
  auto request = write_request<m::OperateRaft>(http);
  if (!request)
    return request;
  const auto id = http.value("id");
  const auto address = http.value("address");
  if (!id.empty() && !address.empty())
    return failure{errc::bad_request, "Must specify only one of ?id or ?address"};
  if (id.empty() && address.empty())
    return failure{errc::bad_request,
                   "Must specify either ?id with the server's ID or ?address with IP:port of peer "
                   "to remove"};
  const auto force = http.value("force");
  const auto is_forced = force.empty() ? http.has("force") : parse_bool(force);
  if (!is_forced)
    return failure{errc::bad_request, "?force must be true or false"};
  request->mutable_remove()->set_force(*is_forced);
  request->mutable_remove()->set_id(std::string(id));
  request->mutable_remove()->set_address(std::string(address));
  return request;
}

api_response raft_remove_peer::render(m::Done&, const api_request&) {
  return {};
}

result<m::OperateRaft> raft_transfer_leader::parse(api_request& http) {
  auto request = write_request<m::OperateRaft>(http);
  if (request)
    request->mutable_transfer()->set_id(std::string(http.value("id")));
  return request;
}

api_response raft_transfer_leader::render(m::Done&, const api_request& http) {
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object();
  out.key("Success").boolean(true);
  out.end_object();
  return response;
}

// -- autopilot ---------------------------------------------------------------------

api_response autopilot_configuration::render(m::AutopilotConfigurations& answer,
                                             const api_request& http) {
  const bool is_there = !answer.configurations().empty();
  return json_response(is_there ? answer.configurations(0) : m::AutopilotConfiguration(),
                       http.pretty);
}

result<m::Propose> autopilot_configure::parse(api_request& http) {
  auto request = write_request<m::Propose>(http);
  if (!request)
    return request;
  auto& set = *request->mutable_command()->mutable_autopilot();
  // What the body leaves out is Consul's default, as for its clients.
  auto& wanted = *set.mutable_configuration();
  wanted.set_cleanup_dead_servers(true);
  wanted.set_last_contact_threshold(
      std::chrono::nanoseconds(std::chrono::milliseconds(200)).count());
  wanted.set_max_trailing_logs(250);
  wanted.set_server_stabilization_time(std::chrono::nanoseconds(std::chrono::seconds(10)).count());
  if (auto read = m::from_json(http.body, wanted); !read)
    return failure{errc::bad_request, "Error parsing autopilot config: " + read.error().detail};
  if (http.has("cas")) {
    const auto index = parse_uint(http.value("cas"));
    if (!index)
      return failure{errc::bad_request, "Error parsing cas value: " + index.error().detail};
    set.set_cas(true);
    set.set_modify_index(*index);
  }
  return request;
}

result<m::Propose> cluster_adopt::parse(api_request& http) {
  auto propose = write_request<m::Propose>(http);
  if (propose) {
    propose->mutable_context()->set_any_cluster(true);
    propose->mutable_command()->mutable_cluster_adopt();
  }
  return propose;
}

api_response autopilot_health::render(m::AutopilotState& answer, const api_request& http) {
  api_response response;
  response.content_type = json_type;
  if (!answer.healthy())
    response.status = 429;
  m::json_writer out(response.body, http.pretty);
  out.begin_object();
  out.key("Healthy").boolean(answer.healthy());
  out.key("FailureTolerance").number(std::int64_t{answer.failure_tolerance()});
  out.key("Servers").begin_array();
  for (const auto& server : answer.servers())
    write_health(out, server);
  out.end_array();
  out.end_object();
  return response;
}

api_response autopilot_state::render(m::AutopilotState& answer, const api_request& http) {
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object();
  out.key("Healthy").boolean(answer.healthy());
  out.key("FailureTolerance").number(std::int64_t{answer.failure_tolerance()});
  out.key("OptimisticFailureTolerance").number(std::int64_t{answer.failure_tolerance()});
  out.key("Servers").begin_object();
  for (const auto& server : answer.servers())
    out.key(server.id()).message(server);
  out.end_object();
  std::string leader;
  for (const auto& server : answer.servers())
    leader = server.status() == "leader" ? server.id() : leader;
  out.key("Leader").text(leader);
  out.key("Voters").begin_array();
  for (const auto& server : answer.servers()) {
    if (!server.read_replica())
      out.text(server.id());
  }
  out.end_array();
  write_replicas(out, answer);
  out.end_object();
  return response;
}

}  // namespace troupe::gateway
