// Starts and ends this node's part in exclude_unresponsive_nodes.
#include <utility>

#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include "actors/gossip_member/exclusion/node_excluder_actor.hpp"
#include "deploy/agent/node/node_parts.hpp"

namespace troupe::agent {

void node::parts::start_node_excluder() {
  node_excluder = supervisor.own(actors::gossip::exclusion::spawn_node_excluder(
      *system,
      {.timing = config.exclude_unresponsive_nodes ? std::optional(config.exclusion) : std::nullopt,
       .state = &storage.machine->state(),
       .raft_peer = raft.peer,
       .state_machine = raft.state_machine,
       .pool = gossip->lan()}));
}

void node::parts::start_observer() {
  is_observed = config.exclude_unresponsive_nodes;
  if (is_observed)
    caf::anon_send(gossip->lan(), own_routers.front());
}

// The notice is the response to a probe, so each observer gets two chances to ask.
void node::parts::announce_stop() {
  if (!std::exchange(is_observed, false))
    return;
  caf::scoped_actor caller{*system};
  caller->request(gossip->lan(), config.exclusion.timeout, messages::AnnounceStop{})
      .receive([](const messages::Done&) {}, [](const caf::error&) {});
  poll_until(*system, 2 * config.exclusion.probe_interval, [] { return false; });
}

}  // namespace troupe::agent
