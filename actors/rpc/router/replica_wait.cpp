#include "actors/rpc/router/replica_wait.hpp"

#include <algorithm>
#include <utility>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/replication/requests.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "messages/command.pb.h"
#include "messages/limits/rpc.hpp"
#include "messages/proposal.pb.h"

namespace troupe::actors::router {

namespace {

// Also if it changed nothing: the replica may lack the earlier write that it repeats.
bool is_accepted_by_primary(const router_state& router, const caf::message& request,
                            const caf::message& response) {
  return !router.is_client() && request.match_elements<m::Propose>() &&
         request.get_as<m::Propose>(0).origin_datacenter() == router.own_node().datacenter &&
         response.match_elements<m::CommandResult>() &&
         response.get_as<m::CommandResult>(0).error().empty();
}

}  // namespace

void deliver_when_replicated(router_state& router, const caf::message& request,
                             caf::message response, caf::response_promise& promise,
                             std::chrono::steady_clock::time_point deadline) {
  // Nothing replicates without a leader.
  if (router.needs().primary_datacenter.empty() ||
      !is_accepted_by_primary(router, request, response) ||
      !router.own_node().leads->leader_known()) {
    promise.deliver(std::move(response));
    return;
  }
  auto query = as_this_node<m::ReplicationStatusQuery>();
  query.set_sources_only(true);  // all that a leader before 0.14.0 reads; it responds at once
  query.set_sync(request.get_as<m::Propose>(0).command().has_acl()
                     ? m::ReplicationStatusQuery::ACLS
                     : m::ReplicationStatusQuery::CONFIG_ENTRIES);
  // The replicator's own limit comes first, unless the leader is lost or the caller's time is up.
  const auto timeout =
      std::min<nanoseconds>(m::limits::replica_wait_max + m::limits::patience_for_way_back,
                            patience_passed_on(deadline - router.now()));
  auto deliver = [promise, response = std::move(response)]() mutable { promise.deliver(response); };
  router.request(caf::actor_cast<router_actor>(&router), timeout, std::move(query))
      .then([deliver](const m::ReplicationStatus&) mutable { deliver(); },
            [deliver](const caf::error&) mutable { deliver(); });
}

}  // namespace troupe::actors::router
