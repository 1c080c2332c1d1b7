#include "deploy/agent/node/prober_factory.hpp"

#include <utility>

#include "actors/health_prober/check_result.hpp"
#include "actors/health_prober/health_prober_actor.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::agent {

namespace {

actors::check_origin origin_of(actors::definition_origin origin) {
  return origin == actors::definition_origin::api ? actors::check_origin::api
                                                  : actors::check_origin::configuration;
}

actors::check_policy policy_of(const agent_config& config) {
  return {.output_bytes_max = static_cast<std::size_t>(config.check_output_max_size),
          .scripts_from_api = config.enable_script_checks,
          .scripts_from_configuration = config.enable_local_script_checks};
}

}  // namespace

actors::check_rules check_rules_of(const agent_config& config) {
  return {
      .validate = actors::validate_check,
      .permit = [policy = policy_of(config)](
                    const messages::CheckDefinition& definition,
                    actors::definition_origin origin) -> messages::result<actors::permitted_check> {
        auto plan = actors::plan_check(definition, policy, origin_of(origin));
        if (!plan)
          return plan.error();
        return actors::permitted_check{std::string(actors::check_type_name(definition)),
                                       std::move(plan->definition)};
      },
      .cut_output =
          [](const std::string& output, std::size_t bytes_max) {
            return actors::cut_output(messages::to_valid_utf8(output), bytes_max);
          },
  };
}

prober_factory::prober_factory(const actors::node_context& node,
                               const std::vector<std::unique_ptr<actors::io_thread>>& threads,
                               actors::request_cache_actor cache, const agent_config& config,
                               const actors::probe_settings& settings)
    : cache_(std::move(cache)), policy_(policy_of(config)) {
  for (const auto& thread : threads) {
    homes_.push_back({node.on(*thread),
                      std::make_unique<actors::probe_environment>(thread->context(), settings)});
  }
}

actors::health_prober_actor prober_factory::start(const actors::prober_order& order) {
  // What the registry orders was permitted before: it cannot be refused now.
  auto plan = actors::plan_check(order.definition, policy_, origin_of(order.origin));
  messages::ensure(plan.has_value());
  actors::health_prober_options options;
  options.check_id = order.definition.id();
  options.plan = std::move(*plan);
  options.initial = {
      actors::parse_check_status(order.status).value_or(actors::check_status::critical),
      order.output};
  options.alias_readers = order.alias_readers;
  options.exposed_address = order.exposed_address;
  options.rerouted = order.rerouted;
  options.early_run = order.early_run;
  return start_actor(std::move(options), order.registry);
}

messages::result<actors::health_prober_actor> prober_factory::start_external(
    const messages::CheckDefinition& definition, std::chrono::nanoseconds first_run,
    const actors::check_listener& listener) {
  auto plan = actors::plan_check(definition, {}, actors::check_origin::api);  // without scripts
  if (!plan)
    return plan.error();
  actors::health_prober_options options;
  options.check_id = definition.id();
  options.plan = *std::move(plan);
  options.early_run = first_run;
  return start_actor(std::move(options), listener);
}

actors::health_prober_actor prober_factory::start_actor(actors::health_prober_options options,
                                                        const actors::check_listener& listener) {
  auto& at = homes_[next_++ % homes_.size()];
  actors::health_prober_needs needs;
  needs.registry = listener;
  needs.cache = cache_;
  needs.probes = at.probes.get();
  return actors::spawn_health_prober(at.node, std::move(options), std::move(needs));
}

}  // namespace troupe::agent
