#include "actors/rpc/router/leader_watch.hpp"

#include <utility>

#include "actors/cluster_view/leadership_lost.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/cluster/raft.pb.h"
#include "messages/limits/rpc.hpp"

namespace troupe::actors::router {

void leader_watch::add(std::uint64_t id, const std::string& leader,
                       std::shared_ptr<forwarded_request> write) {
  writes_.emplace(id, pending_write{leader, router_.now(), std::move(write)});
  schedule();
}

void leader_watch::schedule() {
  if (writes_.empty() || std::exchange(is_scheduled_, true))
    return;
  router_.after(m::limits::link_ping_interval, [this, alive = router_.keep_alive()] {
    is_scheduled_ = false;
    std::map<std::string, attempts> overdue;  // by leader
    for (const auto& [id, write] : writes_) {
      if (router_.now() - write.sent >= 2 * m::limits::link_ping_interval)
        overdue[write.leader].push_back(id);
    }
    for (const auto& [leader, ids] : overdue)
      check_link(leader, ids);
    schedule();
  });
}

// If a link holds no request, an unanswered write is on a connection that has missed its pings
// (transport/stalled_connection). The query is local, so a slow leader causes no traffic.
void leader_watch::check_link(const std::string& leader, const attempts& ids) {
  const auto link = router_.needs().others.find(leader);
  if (!link)
    return;
  router_.request(caf::actor_cast<caf::actor>(*link), caf::infinite, m::LinkStatusQuery())
      .then(
          [this, leader, ids](const m::LinkStatus& status) {
            if (status.in_flight() == 0 && status.queued() == 0)
              find_successor(leader, ids);
          },
          [](const caf::error&) {});
}

void leader_watch::find_successor(const std::string& leader, const attempts& ids) {
  m::RaftStatusQuery query;
  query.mutable_context()->set_needs_current(true);
  for (const auto& server : router_.servers().all_of({})) {
    if (server.id == leader)
      continue;
    router_.request(caf::actor_cast<caf::actor>(server.router), caf::infinite, query)
        .then(
            [this, leader, ids](const m::RaftStatus& status) {
              if (!status.leader_id().empty() && status.leader_id() != leader)
                abandon(ids, status.leader_id());
            },
            [](const caf::error&) {});
  }
}

void leader_watch::abandon(const attempts& ids, const std::string& successor) {
  for (const auto id : ids) {
    const auto write = writes_.extract(id);
    if (write.empty())
      continue;
    router_.servers().set_avoided(write.mapped().leader, true, router_.now());
    router_.servers().learned_leader(successor);
    write.mapped().request->abandon(leadership_lost());
  }
}

}  // namespace troupe::actors::router
