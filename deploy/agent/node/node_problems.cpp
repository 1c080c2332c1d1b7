// Starts the agent's problem monitor.
#include "actors/problems/monitor_actor.hpp"
#include "deploy/agent/node/node_parts.hpp"

namespace troupe::agent {

void node::parts::start_problem_monitor() {
  const auto validities =
      [all = std::array{tls.https, tls.dns, tls.grpc, tls.accepting, tls.dialling}] {
        std::vector<actors::problems::validity> found;
        for (const auto& each : all) {
          const auto context = each->load();
          if (const auto own = context ? context->certificate() : std::nullopt)
            found.push_back({std::chrono::seconds(own->not_before_unix_s),
                             std::chrono::seconds(own->not_after_unix_s)});
        }
        return found;
      };
  problem_monitor = supervisor.own(actors::problems::spawn_problem_monitor(
      *system, {.datacenter = config.datacenter,
                .node = config.node_name,
                .access = access,
                .router = caf::actor_cast<caf::actor>(routers.front()),
                .pool = caf::actor_cast<caf::actor>(gossip->lan()),
                .proxies = mesh->load()->configs,
                .xds = xds,
                .pool_members = [pools = gossip.get()] { return pools->lan_members(); },
                .certificates = validities,
                .state = config.server ? &storage.machine->state() : nullptr,
                .leads = config.server ? &leads : nullptr,
                .datacenters = other_servers().expected_datacenters,
                .expected_voters = config.bootstrap_expect,
                .has_mesh = config.connect_enabled,
                .has_peering = peering != nullptr}));
}

}  // namespace troupe::agent
