// How registrations are carried out, and the probers of their checks.
#include <algorithm>
#include <set>
#include <utility>

#include <google/protobuf/util/message_differencer.h>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/agent/registry/sidecar.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/catalog/check_ids.hpp"

namespace troupe::actors {

namespace {

// Whether they differ at most in what a prober does not use.
bool probe_alike(m::CheckDefinition one, m::CheckDefinition other) {
  for (auto* each : {&one, &other}) {
    each->clear_name();
    each->clear_notes();
    each->clear_status();
    each->clear_token();
    each->clear_deregister_critical_service_after();
  }
  return google::protobuf::util::MessageDifferencer::Equals(one, other);
}

}  // namespace

// -- registrations -----------------------------------------------------------

service_plan_context local_registry_state::plan_context(definition_origin origin) const {
  return {.node = settings_.node.node(),
          .rules = settings_.rules,
          .origin = origin,
          .sidecar_port =
              [this](const std::string& id) {
                return state_->sidecar_port(id, ports_->owners().claimed_ports());
              },
          .sidecar_ports = settings_.sidecar_ports,
          .hosted_sidecars = settings_.hosted_sidecars,
          .hosted_sidecars_from_api = settings_.hosted_sidecars_from_api};
}

m::result<void> local_registry_state::check_write_allowed(const m::RequestContext& asked,
                                                          const std::string& service_id) {
  const auto* service = service_id.empty() ? nullptr : state_->find_service(service_id);
  if (service == nullptr)
    return authorize(node_.access, asked, resource::node, settings_.node.node(), access::write);
  return authorize(node_.access, asked, resource::service, service->service(), access::write);
}

void local_registry_state::apply(const service_plan& plan, definition_origin origin,
                                 token_fallback fallback, bool replace_checks) {
  if (replace_checks) {
    drop_other_checks(plan.main);
    for (const auto& sidecar : plan.sidecar)
      drop_other_checks(sidecar);
  }
  apply(plan.main, origin, fallback, false);
  for (const auto& sidecar : plan.sidecar)
    apply(sidecar, origin, fallback, true);
  answer_waiters();
}

void local_registry_state::apply(const planned_service& planned, definition_origin origin,
                                 token_fallback fallback, bool sidecar) {
  for (const auto& warning : planned.warnings)
    log::warn("agent: {}", warning);
  state_->put_service(planned, origin, sidecar, fallback);
  files_.forget_unhosted(planned.service.id());
  ports_->note_service(*state_, planned.service.id());
  exposed_->note_service(planned.service.id());
  if (origin == definition_origin::configuration)
    files_.forget_file(&registry_store::remove_service, planned.service.id());
  for (const auto& check : planned.checks)
    apply(check, {planned.token, fallback}, origin);
  if (planned.checks.empty())  // by whom aliases would have been told
    tell_aliases(planned.service.id());
}

void local_registry_state::apply(const planned_check& planned, const sync_credential& credential,
                                 definition_origin origin) {
  const auto& id = planned.shown.check_id();
  for (const auto& warning : planned.warnings)
    log::warn("agent: {}", warning);
  const auto* before = state_->find_check(id);
  const bool is_new = before == nullptr;
  // As in Consul, a client may register again as its heartbeat.
  const bool renews_ttl = origin == definition_origin::api && planned.shown.type() == "ttl";
  // A new prober would restart the TTL and forget the counts of successes and failures. An alias
  // has neither, and reads with the new credential.
  const bool keeps_prober = !is_new && !renews_ttl && !state_->aliases().contains(id) &&
                            probe_alike(before->definition, planned.definition);
  state_->put_check(planned, credential.token, origin, credential.fallback);
  state_->set_exposed_port(id, exposed_->port_of(id));
  exposed_->note_check(id, planned.shown.service_id());
  if (origin == definition_origin::configuration)
    files_.forget_file(&registry_store::remove_definition, id);
  const auto* check = state_->find_check(id);
  if (is_new && check->shown.type() == "ttl" && (startup_.is_restoring() || !check->sets_tags()))
    restore_report(*check);
  if (startup_.is_restoring())
    startup_.await_first_result(*state_, *check, now());
  else if (check->shown.type() == "ttl" && !check->sets_tags())
    startup_.forget(id);
  if (!keeps_prober)
    start_prober(*check);
  tell_aliases(check->shown.service_id());
}

void local_registry_state::drop_other_checks(const planned_service& planned) {
  std::set<std::string> wanted;
  for (const auto& check : planned.checks)
    wanted.insert(check.shown.check_id());
  std::vector<std::string> others;
  for (const auto& id : state_->checks_of(planned.service.id())) {
    if (!wanted.contains(id) && !m::is_maintenance(id))
      others.push_back(id);
  }
  for (const auto& id : others)
    drop_check(id, planned.token);
}

void local_registry_state::drop_service(const std::string& id, const std::string& token) {
  const auto gone = state_->remove_service(id, token);
  // The service's file goes first: a check without its service is passed over at the next start.
  for (const auto& service : gone.services)
    files_.forget_file(&registry_store::remove_service, service);
  for (const auto& check : gone.checks) {
    files_.forget_file(&registry_store::remove_check, check);
    stop_prober(check);
    startup_.forget(check);
  }
  for (const auto& service : gone.services) {
    files_.forget_unhosted(service);
    ports_->note_service(*state_, service);
    exposed_->note_service(service);
    tell_aliases(service);
  }
  answer_waiters();
}

void local_registry_state::drop_check(const std::string& id, const std::string& token) {
  const auto* check = state_->find_check(id);
  if (check == nullptr)
    return;
  const std::string service = check->shown.service_id();
  state_->remove_check(id, token);
  exposed_->note_service(service);
  files_.forget_file(&registry_store::remove_check, id);
  stop_prober(id);
  startup_.forget(id);
  tell_aliases(service);
  answer_waiters();
}

m::result<void> local_registry_state::set_maintenance(const m::NodeService* service, bool enable,
                                                      const std::string& reason,
                                                      const sync_credential& credential) {
  const auto check = maintenance_check(settings_.node.node(), service, reason);
  const auto id = check.shown.check_id();
  if (enable == (state_->find_check(id) != nullptr))
    return {};
  if (enable) {
    if (auto kept = files_.keep(check, credential); !kept)
      return kept;
    apply(check, credential, definition_origin::api);
  } else {
    drop_check(id, credential.token);
  }
  const auto* turned = enable ? "entered" : "left";
  if (service == nullptr)
    log::info("agent: Node {} maintenance mode", turned);
  else
    log::info("agent: Service {} maintenance mode: service={}", turned, service->id());
  return {};
}

// -- probers -----------------------------------------------------------------

void local_registry_state::start_prober(const local_state::check_entry& check) {
  const auto& id = check.shown.check_id();
  stop_prober(id);
  const bool sends_probes = check.shown.type() != "ttl" && !state_->aliases().contains(id);
  if (m::is_maintenance(id) || check.shown.type() == problem_check_type ||
      (sends_probes && settings_.awaits_listeners))
    return;
  // Before the prober's own clock starts, or its expiry of a TTL would be dropped as too early.
  const auto started = now();
  auto handle = settings_.start_prober(
      {.definition = check.definition,
       .type = check.shown.type(),
       .origin = check.origin,
       .status = check.status(),
       .output = check.shown.output(),
       .registry = self_,
       .alias_readers = state_->aliases().contains(id) ? alias_readers(check) : contexts(),
       .exposed_address = exposed_->address_of(id),
       .rerouted = exposed_->rerouted(check.definition),
       .early_run = startup_.early_run_of(*state_, id, now())});
  probers_.insert_or_assign(id, prober{std::move(handle), started});
  if (is_local_alias(check.definition, settings_.node.node()))
    tell_alias(check);
}

void local_registry_state::stop_prober(const std::string& check_id) {
  const auto found = probers_.find(check_id);
  if (found == probers_.end())
    return;
  self_->send_exit(found->second.handle, caf::exit_reason::user_shutdown);
  probers_.erase(found);
}

void local_registry_state::tell_aliases(const std::string& service_id) {
  for (const auto& id : state_->aliases()) {
    const auto& entry = *state_->find_check(id);
    const auto& alias = entry.definition;
    const bool concerned = service_id.empty() || alias.alias_service() == service_id;
    if (concerned && is_local_alias(alias, settings_.node.node()))
      tell_alias(entry);
  }
}

void local_registry_state::tell_alias(const local_state::check_entry& alias) {
  const auto found = probers_.find(alias.shown.check_id());
  if (found == probers_.end() || startup_.alias_must_wait(*state_, alias))
    return;
  m::CheckStates states;
  const auto& target = alias.definition.alias_service();
  for (const auto* check : state_->checks_about(target)) {
    if (check != &alias)
      *states.add_checks() = check->shown;
  }
  const auto* service = state_->find_service(target);
  states.set_target_missing(!target.empty() && service == nullptr);
  if (service != nullptr)
    states.set_service_name(service->service());
  // The author of the agent's configuration can read all of its checks anyway.
  if (acls_enabled() && alias.origin == definition_origin::api) {
    if (const auto reader = alias_readers(alias).front(); reader.token_only())
      states.set_token(reader.agent_token());
  }
  self_->send(found->second.handle, std::move(states));
}

}  // namespace troupe::actors
