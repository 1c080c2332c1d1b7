// The first results of checks after a start: see startup_checks.hpp.
#include "actors/agent/registry/local_registry_actor_state.hpp"

namespace troupe::actors {

void local_registry_state::end_restoring() {
  startup_.end_restoring();
  tell_aliases({});
}

void local_registry_state::start_held_probers() {
  settings_.awaits_listeners = false;
  startup_.reschedule_early_runs(now());
  for (const auto& [id, check] : state_->checks()) {
    if (!probers_.contains(id))
      start_prober(check);
  }
}

void local_registry_state::adopt_statuses(const m::HealthChecks& catalog,
                                          const m::NodeServices& services) {
  for (const auto& id : startup_.adopt_statuses(*state_, settings_.node.node(), catalog, now()))
    adopt_tags_of(*state_->find_check(id), catalog, services);
}

void local_registry_state::end_startup_if_due() {
  const auto without_result = startup_.end_if_due(now());
  if (without_result.empty())
    return;
  // An adopted status must not last: the new prober reports a failed lookup.
  for (const auto& id : without_result) {
    if (state_->aliases().contains(id))
      start_prober(*state_->find_check(id));
  }
  tell_aliases({});
}

}  // namespace troupe::actors
