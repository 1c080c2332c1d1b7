#include "actors/rpc/router/relay_search.hpp"

#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "messages/cluster/raft.pb.h"
#include "messages/limits/freshness.hpp"

namespace troupe::actors::router {

void search_for_relays(router_state& router) {
  if (router.has_exited())
    return;
  router.after(m::limits::server_probe_interval,
               [&router, alive = router.keep_alive()] { search_for_relays(router); });
  const auto* own = router.own_node().leads;
  if (own->leader_known() || own->cluster_id() == 0 || !is_outdated(*own))
    return;
  m::RaftStatusQuery probe;
  probe.mutable_context()->set_needs_current(true);
  for (const auto& server : router.servers().all_of({})) {
    router.request(caf::actor_cast<caf::actor>(server.router), caf::infinite, probe)
        .then(
            [own, id = server.id](const m::RaftStatus& status) {
              // Up to 0.11.0 an outdated server responds too.
              const std::chrono::milliseconds silence(status.last_contact_ms());
              if (status.cluster_id() == own->cluster_id() &&
                  status.generation() == own->generation() && !status.leader_id().empty() &&
                  silence < m::limits::outdated_after)
                own->seen().set_relay(id);
            },
            [](const caf::error&) {});
  }
}

}  // namespace troupe::actors::router
