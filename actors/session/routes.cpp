// Registers the requests of sessions, and defines what the router does with them.
#include <utility>

#include "actors/rpc/request_types.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/session/commands.hpp"
#include "actors/session/interface.hpp"
#include "actors/session/requests.hpp"
#include "actors/session/session_keeper_actor.hpp"
#include "actors/session/session_queries.hpp"
#include "actors/telemetry/metrics.hpp"
#include "storage/lmdb/checked_read.hpp"
#include "storage/lmdb/environment.hpp"
#include "storage/session/read_session.hpp"

namespace troupe::actors {

m::result<void> rule<m::SessionRenew>::permit(const m::SessionRenew& request, const asking& who) {
  return permit_session(request.id(), who);
}

// The usual case, without a hop to the keeper's thread. The lease comes last: it confirms that
// this server led when the count started anew, and that the state was current.
bool rule<m::SessionRenew>::route(m::SessionRenew& request, router::router_state& router) {
  const auto& node = router.own_node();
  const auto& sessions = router.needs().sessions;
  const auto began = router.now();
  if (!sessions || !(*sessions)->renew(request.id(), began))
    return false;
  auto stored = storage::checked_read(
      *node.state, [&](const auto& txn) { return storage::find_session(txn, request.id()); });
  if (!stored || !*stored || !node.leads->lease_is_valid())
    return false;
  m::Sessions renewed;
  *renewed.add_sessions() = **std::move(stored);
  session::renewal_times(*node.metrics).add(router.now() - began);
  router.make_response_promise<m::Sessions>().deliver(std::move(renewed));
  return true;
}

template void add_request_types<session_requests>(request_types& all);

}  // namespace troupe::actors
