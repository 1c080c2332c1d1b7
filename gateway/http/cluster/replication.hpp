// /v1/operator/replication: the replicators' status, and accepting a rebuilt source.
#pragma once

#include "actors/replication/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/cluster/replication.pb.h"

namespace troupe::gateway {

// GET /v1/operator/replication
struct replication_status : endpoint<m::ReplicationStatusQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// PUT /v1/operator/replication/source/<datacenter>?cluster-id=<ID>
struct replication_accept_source : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
