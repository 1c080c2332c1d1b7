#include "actors/agent/registry/startup_checks.hpp"

#include <algorithm>
#include <utility>

#include "messages/catalog/check_ids.hpp"

namespace troupe::actors {

namespace m = messages;

namespace {

// So that thousands of checks do not open their sockets, or start their scripts, all together.
constexpr std::chrono::milliseconds early_run_spacing{2};
// From the first contact with a server. Ends the wait of aliases that mirror each other.
constexpr std::chrono::seconds startup_duration{30};

}  // namespace

// A TTL check has its persisted report, and one with `status` asks for that until its first run.
// Neither gives a tag: the node may have failed since.
void startup_checks::await_first_result(local_state& state, const local_state::check_entry& check,
                                        time_point now) {
  const auto& id = check.shown.check_id();
  if (check.sets_tags() && check.status() == "passing")
    state.update_check(id, "critical", "no result yet", now);
  else if (check.shown.type() == "ttl" || m::is_maintenance(id) || check.status() != "critical")
    return;
  early_runs_.emplace(id, now + early_run_spacing * static_cast<int>(early_runs_.size()));
  awaited_.insert(id);
}

void startup_checks::forget(const std::string& check_id) {
  early_runs_.erase(check_id);
  awaited_.erase(check_id);
}

// Also for a prober that replaces the first one, as when the check is exposed through a proxy.
std::optional<std::chrono::nanoseconds> startup_checks::early_run_of(const local_state& state,
                                                                     const std::string& check_id,
                                                                     time_point now) const {
  const auto found = early_runs_.find(check_id);
  if (found == early_runs_.end() || state.find_check(check_id)->shown.type() == "ttl" ||
      (state.aliases().contains(check_id) && !awaited_.contains(check_id)))
    return std::nullopt;
  return std::max<std::chrono::nanoseconds>(found->second - now, {});
}

void startup_checks::reschedule_early_runs(time_point now) {
  int position = 0;
  for (auto& [id, due] : early_runs_)
    due = now + early_run_spacing * position++;
}

// The prober always reports its first result, which replaces the adopted status.
std::vector<std::string> startup_checks::adopt_statuses(local_state& state, const std::string& node,
                                                        const m::HealthChecks& catalog,
                                                        time_point now) const {
  for (const auto& row : catalog.checks()) {
    if (!awaited_.contains(row.check_id()) ||
        (row.status() != "passing" && row.status() != "warning"))
      continue;
    const auto& own = *state.find_check(row.check_id());
    if (is_local_alias(own.definition, node) && alias_target_has_failed(state, own))
      continue;
    if (own.shown.service_id() != row.service_id() || own.shown.type() != row.type())
      continue;
    if (!own.sets_tags())
      state.update_check(row.check_id(), row.status(), row.output(), now);
  }
  std::vector<std::string> tag_checks;
  for (const auto& id : awaited_) {
    if (const auto& own = *state.find_check(id);
        own.sets_tags() &&
        !(is_local_alias(own.definition, node) && alias_target_has_failed(state, own)))
      tag_checks.push_back(id);
  }
  return tag_checks;
}

bool startup_checks::alias_target_has_failed(const local_state& state,
                                             const local_state::check_entry& alias) const {
  const auto& target = alias.definition.alias_service();
  if (!target.empty() && state.find_service(target) == nullptr)
    return true;
  return std::ranges::any_of(state.checks_about(target), [&](const auto* check) {
    return check != &alias && !awaited_.contains(check->shown.check_id()) &&
           check->shown.status() == "critical";
  });
}

// A check without a result says nothing about the target, but one that has failed decides.
bool startup_checks::alias_must_wait(const local_state& state,
                                     const local_state::check_entry& alias) const {
  if (is_restoring_ || awaited_.empty())
    return is_restoring_;
  const auto lacks_result = [&](const auto* check) {
    return check != &alias && !check->sets_tags() && awaited_.contains(check->shown.check_id());
  };
  return !alias_target_has_failed(state, alias) &&
         std::ranges::any_of(state.checks_about(alias.definition.alias_service()), lacks_result);
}

void startup_checks::note_servers_reached(time_point now) {
  if (!early_runs_.empty())
    startup_ends_ = std::min(startup_ends_, now + startup_duration);
}

std::set<std::string> startup_checks::end_if_due(time_point now) {
  if (now < startup_ends_)
    return {};
  startup_ends_ = time_point::max();
  early_runs_.clear();
  return std::exchange(awaited_, {});
}

}  // namespace troupe::actors
