// Makes the prober of a check: joins the registry's order to the rules and probes of
// actors/health_prober, and deals probers out to the io_threads in turn.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include <caf/actor_system.hpp>

#include "actors/agent/registry/check_rules.hpp"
#include "actors/agent/registry/local_registry_actor.hpp"
#include "actors/health_prober/check_validation.hpp"
#include "actors/health_prober/probes/probe_environment.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/io_thread.hpp"
#include "deploy/agent/config/agent_config.hpp"

namespace troupe::actors {
struct health_prober_options;
}

namespace troupe::agent {

// What this agent permits of checks.
actors::check_rules check_rules_of(const agent_config& config);

class prober_factory {
 public:
  // All of it outlives the factory.
  prober_factory(caf::actor_system& system,
                 const std::vector<std::unique_ptr<actors::io_thread>>& threads,
                 actors::request_cache_actor cache, const agent_config& config,
                 const actors::probe_settings& settings);

  actors::health_prober_actor start(const actors::prober_order& order);
  messages::result<actors::health_prober_actor> start_external(
      const messages::CheckDefinition& definition, std::chrono::nanoseconds first_run,
      const actors::check_listener& listener);

 private:
  struct home {
    actors::io_thread* thread;
    std::unique_ptr<actors::probe_environment> probes;
  };

  actors::health_prober_actor start_actor(actors::health_prober_options options,
                                          const actors::check_listener& listener);

  caf::actor_system* system_;
  std::vector<home> homes_;
  actors::request_cache_actor cache_;
  std::string own_node_;
  actors::check_policy policy_;
  std::size_t next_ = 0;  // one actor uses a factory
};

}  // namespace troupe::agent
