// Port ownership, and the check that says why a proxy does not serve.
#include <fmt/core.h>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors {

namespace {

// The problem is in the notes too, which discard_check_output leaves alone.
planned_check problem_check(const std::string& id, const std::string& node,
                            const m::NodeService& service, const std::string& problem) {
  planned_check planned;
  auto& shown = planned.shown;
  shown.set_node(node);
  shown.set_check_id(id);
  shown.set_name("Proxy and Ports");
  shown.set_type(problem_check_type);
  shown.set_status("critical");
  shown.set_notes(problem);
  shown.set_service_id(service.id());
  shown.set_service_name(service.service());
  *shown.mutable_service_tags() = service.tags();
  return planned;
}

}  // namespace

// -- ownership -----------------------------------------------------------------

m::result<void> local_registry_state::permit_ports(const m::RequestContext& context,
                                                   const service_plan& plan) const {
  const auto conflict = ports_->conflict_of(*state_, plan);
  if (!conflict)
    return {};
  const auto* owner = state_->find_service(conflict->owner);
  const bool may_read = owner == nullptr || authorize(node_.access, context, resource::service,
                                                      owner->service(), access::read);
  return m::failure{m::errc::bad_request, "Service " + m::go_quote(plan.main.service.id()) + " " +
                                              conflict->text(may_read)};
}

void local_registry_state::decide_ports() {
  if (ports_->decide(*state_, settings_.central_service_config))
    files_.keep_port_queues(ports_->owners().queues());
  proxy_ports::problem_map unhosted;
  for (const auto& id : files_.unhosted())
    unhosted[id] = fmt::format(
        "not running: connect.{} is false; register it again without Hosted, and run its proxy",
        settings_.hosted_sidecars ? "hosted_sidecars_from_api" : "hosted_sidecars");
  for (const auto& [id, problem] : ports_->take_problems(*state_, unhosted))
    show_problem(id, problem);
}

// -- health ----------------------------------------------------------------------

// Runs in every turn, so the check returns if a caller removes or replaces it.
void local_registry_state::show_problem(const std::string& id, const std::string& problem) {
  const auto check_id = "_proxy:" + id;
  const auto* check = state_->find_check(check_id);
  const bool is_shown = check != nullptr && check->shown.type() == problem_check_type;
  const auto credential = state_->credential_of(id);
  if (is_shown && check->shown.notes() == problem && check->credential == credential)
    return;
  // Its own when the problem is over, or a caller's that has the ID.
  if (is_shown == problem.empty())
    drop_check(check_id);
  if (!problem.empty()) {
    log::warn("agent: Service is critical: service={} error={}", id, problem);
    state_->put_check(
        problem_check(check_id, settings_.node.node(), *state_->find_service(id), problem),
        credential.token, definition_origin::api, credential.fallback);
    state_->update_check(check_id, "critical", problem, now());
    tell_aliases(id);
  }
  reports_.note_change(id);
  core_->on_local_change();
}

}  // namespace troupe::actors
