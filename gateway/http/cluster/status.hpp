// /v1/status/...: section 3.6 of the API.
#pragma once

#include "actors/cluster/requests.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/cluster/raft.pb.h"

namespace troupe::gateway {

struct status_leader : endpoint<m::RaftStatusQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct status_peers : endpoint<m::RaftStatusQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
