// Makes the prober of a check: joins the registry's order to the rules and probes of
// actors/health_prober, and deals probers out to the io_threads in turn.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "actors/agent/registry/check_rules.hpp"
#include "actors/agent/registry/local_registry_actor.hpp"
#include "actors/health_prober/check_validation.hpp"
#include "actors/health_prober/probes/probe_environment.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/node_context.hpp"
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
  prober_factory(const actors::node_context& node,
                 const std::vector<std::unique_ptr<actors::io_thread>>& threads,
                 actors::request_cache_actor cache, const agent_config& config,
                 const actors::probe_settings& settings);

  actors::health_prober_actor start(const actors::prober_order& order);
  messages::result<actors::health_prober_actor> start_external(
      const messages::CheckDefinition& definition, std::chrono::nanoseconds first_run,
      const actors::check_listener& listener);

 private:
  struct home {
    actors::node_context node;
    std::unique_ptr<actors::probe_environment> probes;
  };

  actors::health_prober_actor start_actor(actors::health_prober_options options,
                                          const actors::check_listener& listener);

  std::vector<home> homes_;
  actors::request_cache_actor cache_;
  actors::check_policy policy_;
  std::size_t next_ = 0;  // one actor uses a factory
};

}  // namespace troupe::agent
