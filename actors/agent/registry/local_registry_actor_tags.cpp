// Tags that checks own. Each needs a result that is newer than the node's last failure, since
// another instance may have taken the role.
#include <algorithm>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/owned_tags.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors {

namespace {

bool owns_tag(const m::CheckDefinition& check, const std::string& tag) {
  return std::ranges::any_of(check.set_tags(),
                             [&](const auto& own) { return m::folded(own) == m::folded(tag); });
}

const m::HealthCheck& node_health_in(const m::HealthChecks& catalog) {
  const auto found = std::ranges::find(catalog.checks(), std::string(m::serf_health_id),
                                       &m::HealthCheck::check_id);
  return found == catalog.checks().end() ? m::HealthCheck::default_instance() : *found;
}

// The indexes count because a leader before 0.13.0 leaves a failed node its tags.
bool has_kept_tags(const local_state::check_entry& check, const m::HealthCheck& health,
                   const m::NodeServices& services) {
  const auto row =
      std::ranges::find(services.services(), check.shown.service_id(), &m::NodeService::id);
  return row != services.services().end() && health.status() == "passing" &&
         health.modify_index() <= std::max(health.create_index(), row->modify_index()) &&
         std::ranges::all_of(check.definition.set_tags(),
                             [&](const auto& tag) { return m::holds_tag(*row, tag); });
}

}  // namespace

// Otherwise a replica would get the tag that its registration lists, once no check owns it.
m::result<void> local_registry_state::unlist_tags_of(const local_state::check_entry& check,
                                                     const m::RequestContext& context,
                                                     const m::CheckDefinition& successor) {
  if (!check.sets_tags())
    return {};
  m::ServiceUpdate update;
  const auto service = state_->registered_service(check.shown.service_id());
  for (const auto& tag : service.tags()) {
    if (owns_tag(check.definition, tag) &&
        (successor.service_id() != service.id() || !owns_tag(successor, tag)))
      update.add_remove_tags(tag);
  }
  if (update.remove_tags().empty())
    return {};
  if (const auto done = apply_update(context, service.id(), update); !done) {
    auto why = done.error();
    why.detail +=
        "; without this check it would have the tag " + m::go_quote(update.remove_tags(0));
    return why;
  }
  return {};
}

m::result<void> local_registry_state::refuse_owned_tags(const std::string& id,
                                                        const m::ServiceUpdate& update) const {
  auto named = update.add_tags();
  named.MergeFrom(update.remove_tags());
  for (const auto* check : state_->tag_checks_of(id)) {
    for (const auto& tag : named) {
      if (owns_tag(check->definition, tag))
        return m::failure{m::errc::conflict, "The tag " + m::go_quote(tag) + " follows the check " +
                                                 m::go_quote(check->shown.check_id()) +
                                                 ": change that check's result, or deregister it"};
    }
  }
  return {};
}

// After a restart.
void local_registry_state::adopt_tags_of(const local_state::check_entry& check,
                                         const m::HealthChecks& catalog,
                                         const m::NodeServices& services) {
  const auto& health = node_health_in(catalog);
  // The agent's token may not read the service. A report from before 0.13.0 has no fence.
  const auto report = check.shown.type() == "ttl" && services.meta().filtered()
                          ? files_.load_report(check.shown.check_id())
                          : std::nullopt;
  const bool is_current =
      report && health.status() == "passing" &&
      (report->tag_fence == 0 ? health.create_index() : report->tag_fence) == health.modify_index();
  if (!is_current && !has_kept_tags(check, health, services))
    return;
  if (check.shown.type() == "ttl")
    restore_report(check);
  else
    state_->update_check(check.shown.check_id(), "passing", "as before the agent's restart", now());
}

bool local_registry_state::note_node_health(const m::HealthChecks& catalog,
                                            const m::NodeServices& services) {
  if (!seen_.advance_health_index(catalog.meta()))
    return false;
  const auto& health = node_health_in(catalog);
  const auto known = failures_.fence();
  using enum node_failures::failure;
  const auto failed = failures_.on_catalog(health);
  if (known == failures_.fence())
    return false;
  bool had_tags = false;
  for (const auto& [id, check] : state_->checks()) {
    if (!check.sets_tags() || check.status() != "passing")
      continue;
    had_tags = true;
    if (failed == certain ||
        (failed == unless_tags_remain && !has_kept_tags(check, health, services)))
      await_newer_result(check);
    else if (check.shown.type() == "ttl")
      keep_report(id);
  }
  return had_tags;
}

// For a current result. An agent that cannot see its node does not notice when the leader removes
// the tags.
void local_registry_state::resend_unseen_tags(const local_state::check_entry& check) {
  if (failures_.fence() != 0 || !check.sets_tags() || check.status() != "passing")
    return;
  const auto& id = check.shown.service_id();
  state_->mark_service(id, false);
  if (const auto* sidecar = state_->find_sidecar(id))
    state_->mark_service(sidecar->service.id(), false);
  core_->on_local_change();
}

void local_registry_state::await_newer_result(const local_state::check_entry& check) {
  const auto& id = check.shown.check_id();
  log::warn(
      "agent: This node had failed or was missing from the catalog, so tags wait for a new result: "
      "check={}",
      id);
  state_->update_check(id, "critical",
                       "no result since the node failed or was missing from the catalog", now());
  answer_waiters();
  if (check.shown.type() == "ttl")
    return keep_report(id);
  startup_.add_early_run(id, now());
  start_prober(check);
  startup_.remove_early_run(id);
}

}  // namespace troupe::actors
