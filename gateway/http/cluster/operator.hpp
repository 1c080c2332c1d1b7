// /v1/operator/raft/..., /v1/operator/autopilot/...: section 3.9 of the API.
#pragma once

#include "actors/cluster/requests.hpp"
#include "gateway/http/write_endpoint.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/cluster/autopilot.pb.h"

namespace troupe::gateway {

struct raft_configuration : endpoint<m::RaftServersQuery> {
  static m::result<message> parse(api_request& http);
};

// ?id or ?address
struct raft_remove_peer : endpoint<m::OperateRaft> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// ?id; without it the voter that is furthest.
struct raft_transfer_leader : endpoint<m::OperateRaft> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct autopilot_configuration : endpoint<m::AutopilotConfigurationQuery> {
  static api_response render(reply& answer, const api_request& http);
};

struct autopilot_configure : write_endpoint {
  static m::result<message> parse(api_request& http);
};

struct cluster_adopt : autopilot_configure {
  static m::result<message> parse(api_request& http);
};

// 429 unless all are healthy.
struct autopilot_health : endpoint<m::AutopilotStateQuery> {
  static api_response render(reply& answer, const api_request& http);
};

struct autopilot_state : endpoint<m::AutopilotStateQuery> {
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
