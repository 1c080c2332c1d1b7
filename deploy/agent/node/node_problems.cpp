// Starts the agent's problem monitor.
#include "actors/problems/monitor_actor.hpp"
#include "deploy/agent/node/node_parts.hpp"

namespace troupe::agent {

void agent_actors::start_problem_monitor(const caf::actor& xds) {
  const auto validities = [all = std::array{security.tls.https, security.tls.dns, security.tls.grpc,
                                            security.tls.accepting, security.tls.dialling}] {
    std::vector<actors::problems::validity> found;
    for (const auto& each : all) {
      const auto context = each->load();
      if (const auto own = context ? context->certificate() : std::nullopt)
        found.push_back({std::chrono::seconds(own->not_before_unix_s),
                         std::chrono::seconds(own->not_after_unix_s)});
    }
    return found;
  };
  const auto monitor = host.own(actors::problems::spawn_problem_monitor(
      *host.system, {.datacenter = config.datacenter,
                     .node = config.node_name,
                     .access = security.access,
                     .router = caf::actor_cast<caf::actor>(rpc.routers.front()),
                     .pool = caf::actor_cast<caf::actor>(members.gossip->lan()),
                     .proxies = mesh->load()->configs,
                     .xds = xds,
                     .pool_members = members.counter(),
                     .certificates = validities,
                     .state = config.server ? &data.storage.machine->state() : nullptr,
                     .leads = config.server ? &view.leads : nullptr,
                     .datacenters = rpc.other_servers().expected_datacenters,
                     .expected_voters = config.bootstrap_expect,
                     .has_mesh = config.connect_enabled,
                     .has_peering = server.peering_claim != nullptr}));
  host.add_handler<actors::answerer::problem_monitor>(monitor);
  problem_monitor = caf::actor_cast<caf::actor>(monitor);
}

}  // namespace troupe::agent
