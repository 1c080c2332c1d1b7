// Starts and ends this node's part in exclude_unresponsive_nodes.
#include <utility>

#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include "actors/gossip_member/exclusion/node_excluder_actor.hpp"
#include "deploy/agent/node/node_parts.hpp"

namespace troupe::agent {

void server_actors::start_node_excluder() {
  excluder = actors::gossip::exclusion::start(host.context, config.exclude_unresponsive_nodes
                                                                ? std::optional(config.exclusion())
                                                                : std::nullopt);
}

void membership::start_observer(const actors::router_actor& router) {
  if (config.exclude_unresponsive_nodes)
    observed->store(std::make_shared<messages::exclusion_timing>(config.exclusion()));
  caf::anon_send(gossip->lan(), router);
}

// `excluder` is null on a client agent.
void membership::reload_exclusion(const agent_config& wanted,
                                  const actors::node_excluder_actor& excluder) const {
  messages::ExclusionSettings settings;
  settings.set_enabled(wanted.exclude_unresponsive_nodes);
  settings.set_probe_interval_ns(wanted.exclusion().probe_interval.count());
  settings.set_timeout_ns(wanted.exclusion().timeout.count());
  observed->store(settings.enabled()
                      ? std::make_shared<messages::exclusion_timing>(wanted.exclusion())
                      : nullptr);
  caf::anon_send(gossip->lan(), settings);
  if (excluder)
    caf::anon_send(excluder, settings);
}

// The notice is the response to a probe, so each observer gets two chances to ask.
void membership::announce_stop() {
  const auto timing = observed->load();
  if (!timing)
    return;
  observed->store(nullptr);
  caf::scoped_actor caller{*host.system};
  caller->request(gossip->lan(), timing->timeout, messages::AnnounceStop{})
      .receive([](const messages::Done&) {}, [](const caf::error&) {});
  poll_until(*host.system, 2 * timing->probe_interval, [] { return false; });
}

}  // namespace troupe::agent
