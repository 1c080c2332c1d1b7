// Starts this node's part in the checks of nodes without an agent.
#include "actors/external_check/checker_actor.hpp"
#include "actors/external_check/coordinator_actor.hpp"
#include "deploy/agent/node/node_parts.hpp"

namespace troupe::agent {

void server_actors::start_check_coordinator() {
  if (config.external_checks.enabled)
    actors::external::start_coordinator(host.context);
}

void agent_actors::start_external_checker() {
  const auto& networks = config.external_checks.allowed_cidrs;
  if (!config.external_checks.enabled || networks.cidrs().empty())
    return;
  // Other people define these checks. A proxy would hide their targets, and the agent's certificate
  // is not theirs to use.
  actors::probe_settings restricted;
  restricted.proxies = {};
  restricted.targets = networks;
  external_probers =
      std::make_unique<prober_factory>(host.context, host.threads, rpc.cache, config, restricted);
  actors::external::start_checker(
      host.context,
      {.allowed_cidrs = networks.cidrs(),
       .output_interval = config.check_update_interval,
       .discards_output = config.discard_check_output,
       .start_prober = std::bind_front(&prober_factory::start_external, external_probers.get())});
}

}  // namespace troupe::agent
