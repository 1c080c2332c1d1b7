// Starts and ends this node's part in exclude_unresponsive_nodes.
#include <utility>

#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include "actors/gossip_member/exclusion/node_excluder_actor.hpp"
#include "deploy/agent/node/node_parts.hpp"

namespace troupe::agent {

void server_actors::start_node_excluder() {
  host.add_handler<actors::answerer::node_excluder>(
      host.own(actors::gossip::exclusion::spawn_node_excluder(
          *host.system,
          {.timing =
               config.exclude_unresponsive_nodes ? std::optional(config.exclusion) : std::nullopt,
           .state = &data.storage.machine->state(),
           .raft_peer = raft.peer,
           .state_machine = raft.state_machine,
           .pool = members.gossip->lan()})));
}

void membership::start_observer(const actors::router_actor& router) {
  is_observed = config.exclude_unresponsive_nodes;
  if (is_observed)
    caf::anon_send(gossip->lan(), router);
}

// The notice is the response to a probe, so each observer gets two chances to ask.
void membership::announce_stop() {
  if (!std::exchange(is_observed, false))
    return;
  caf::scoped_actor caller{*host.system};
  caller->request(gossip->lan(), config.exclusion.timeout, messages::AnnounceStop{})
      .receive([](const messages::Done&) {}, [](const caf::error&) {});
  poll_until(*host.system, 2 * config.exclusion.probe_interval, [] { return false; });
}

}  // namespace troupe::agent
