// A restart of the agent must not take healthy instances out of service. So the checks that it
// starts with run at once, and until then keep the status that the catalog has.
#include <algorithm>
#include <chrono>
#include <utility>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "messages/catalog/check_ids.hpp"

namespace troupe::actors {

namespace {

// So that thousands of checks do not open their sockets, or start their scripts, all together.
constexpr std::chrono::milliseconds early_run_spacing{2};
// From the first contact with a server. Ends the wait of aliases that mirror each other.
constexpr std::chrono::seconds startup_duration{30};

}  // namespace

// A TTL check has its persisted report, and one with `status` asks for that until its first run.
// Neither gives a tag: the node may have failed since.
void local_registry_state::await_first_result(const local_state::check_entry& check) {
  const auto& id = check.shown.check_id();
  if (check.sets_tags() && check.status() == "passing")
    state_->update_check(id, "critical", "no result yet", now());
  else if (check.shown.type() == "ttl" || m::is_maintenance(id) || check.status() != "critical")
    return;
  early_runs_.emplace(id, now() + early_run_spacing * static_cast<int>(early_runs_.size()));
  awaited_.insert(id);
}

void local_registry_state::end_restoring() {
  is_restoring_ = false;
  tell_aliases({});
}

void local_registry_state::note_servers_reached() {
  if (!early_runs_.empty())
    startup_ends_ = std::min(startup_ends_, now() + startup_duration);
}

void local_registry_state::start_held_probers() {
  settings_.awaits_listeners = false;
  int position = 0;
  for (auto& [id, due] : early_runs_)
    due = now() + early_run_spacing * position++;
  for (const auto& [id, check] : state_->checks()) {
    if (!probers_.contains(id))
      start_prober(check);
  }
}

// Also for a prober that replaces the first one, as when the check is exposed through a proxy.
std::optional<std::chrono::nanoseconds> local_registry_state::early_run_of(
    const std::string& check_id) const {
  const auto found = early_runs_.find(check_id);
  if (found == early_runs_.end() || state_->find_check(check_id)->shown.type() == "ttl" ||
      (state_->aliases().contains(check_id) && !awaited_.contains(check_id)))
    return std::nullopt;
  return std::max<std::chrono::nanoseconds>(found->second - now(), {});
}

void local_registry_state::forget_startup_check(const std::string& check_id) {
  early_runs_.erase(check_id);
  awaited_.erase(check_id);
}

// The prober always reports its first result, which replaces the adopted status.
void local_registry_state::adopt_statuses(const m::HealthChecks& catalog,
                                          const m::NodeServices& services) {
  for (const auto& row : catalog.checks()) {
    if (!awaited_.contains(row.check_id()) ||
        (row.status() != "passing" && row.status() != "warning"))
      continue;
    const auto& own = *state_->find_check(row.check_id());
    if (is_local_alias(own.definition) && alias_target_has_failed(own))
      continue;
    if (own.shown.service_id() != row.service_id() || own.shown.type() != row.type())
      continue;
    if (!own.sets_tags())
      state_->update_check(row.check_id(), row.status(), row.output(), now());
  }
  for (const auto& id : awaited_) {
    if (const auto& own = *state_->find_check(id);
        own.sets_tags() && !(is_local_alias(own.definition) && alias_target_has_failed(own)))
      adopt_tags_of(own, catalog, services);
  }
}

bool local_registry_state::alias_target_has_failed(const local_state::check_entry& alias) const {
  const auto& target = alias.definition.alias_service();
  if (!target.empty() && state_->find_service(target) == nullptr)
    return true;
  return std::ranges::any_of(state_->checks_about(target), [&](const auto* check) {
    return check != &alias && !awaited_.contains(check->shown.check_id()) &&
           check->shown.status() == "critical";
  });
}

// A check without a result says nothing about the target, but one that has failed decides.
bool local_registry_state::alias_must_wait(const local_state::check_entry& alias) const {
  if (is_restoring_ || awaited_.empty())
    return is_restoring_;
  const auto lacks_result = [&](const auto* check) {
    return check != &alias && !check->sets_tags() && awaited_.contains(check->shown.check_id());
  };
  return !alias_target_has_failed(alias) &&
         std::ranges::any_of(state_->checks_about(alias.definition.alias_service()), lacks_result);
}

void local_registry_state::end_startup_if_due() {
  if (now() < startup_ends_)
    return;
  startup_ends_ = time_point::max();
  early_runs_.clear();
  if (awaited_.empty())
    return;
  // An adopted status must not last: the new prober reports a failed lookup.
  for (const auto& id : std::exchange(awaited_, {})) {
    if (state_->aliases().contains(id))
      start_prober(*state_->find_check(id));
  }
  tell_aliases({});
}

}  // namespace troupe::actors
