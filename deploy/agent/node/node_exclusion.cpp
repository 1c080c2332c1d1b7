// Starts and ends this node's part in exclude_unresponsive_nodes.
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include "actors/gossip_member/exclusion/node_excluder_actor.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "messages/gossip/exclusion_settings.hpp"
#include "storage/cluster/read_autopilot.hpp"
#include "storage/lmdb/checked_read.hpp"

namespace troupe::agent {

// A server's first tags already have the default, so that its restart changes no client's.
messages::exclusion_options membership::initial_exclusion() const {
  auto options = config.exclusion();
  if (const auto* state = host.context.state) {
    const auto is_default = storage::checked_read(*state, storage::excludes_nodes_by_default);
    options.is_default = is_default && *is_default;
  }
  return options;
}

void server_actors::start_node_excluder() {
  excluder = actors::gossip::exclusion::start(host.context, config.exclusion());
}

void membership::start_observer(const actors::router_actor& router) {
  caf::anon_send(gossip->lan(), router);
}

// `excluder` is null on a client agent.
void membership::reload_exclusion(const agent_config& wanted,
                                  const actors::node_excluder_actor& excluder) const {
  const auto options = wanted.exclusion();
  exclusion->store(std::make_shared<messages::exclusion_options>(options));
  if (excluder)
    caf::anon_send(excluder, messages::to_settings(options));
  else
    caf::anon_send(gossip->lan(), messages::to_settings(options));
}

// An observer that misses the notice, or predates it, gets two rounds in which to probe.
void membership::announce_stop() {
  if (!gossip || has_announced_stop.exchange(true))
    return;
  caf::scoped_actor caller{*host.system};
  caller
      ->request(gossip->lan(), 2 * exclusion->load()->timing.probe_interval,
                messages::AnnounceStop{})
      .receive([](const messages::Done&) {}, [](const caf::error&) {});
}

}  // namespace troupe::agent
