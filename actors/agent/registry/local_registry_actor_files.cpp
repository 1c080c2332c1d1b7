// What outlives the process: definitions that came by the API, and reports of TTL checks.
#include <utility>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/agent/registry/sidecar.hpp"
#include "actors/runtime/fatal.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/mesh/central_config.hpp"

namespace troupe::actors {

namespace {

void drop_hosting(m::NodeService& service, std::set<std::string>& dropped) {
  if (!m::is_hosted(service))
    return;
  dropped.insert(service.id());
  service.mutable_proxy()->mutable_config()->mutable_fields()->erase(m::hosted_key);
}

}  // namespace

m::KeptCheck local_registry_state::kept_check(const planned_check& planned,
                                              const sync_credential& credential) {
  m::KeptCheck kept;
  kept.set_token(credential.token);
  kept.set_token_is_recorded(credential.fallback == token_fallback::default_token);
  *kept.mutable_check() = planned.asked;
  return kept;
}

m::result<void> local_registry_state::keep(const service_plan& plan,
                                           const m::RegisterService& request) {
  if (!store_)
    return {};
  m::KeptService kept;
  kept.set_token(plan.main.token);
  kept.set_token_is_recorded(true);
  auto& definition = *kept.mutable_service();
  definition = request.service();
  definition.set_id(plan.main.service.id());
  definition.clear_token();
  definition.clear_check();
  definition.clear_checks();
  if (!plan.sidecar.empty())
    *definition.mutable_connect()->mutable_sidecar_service() =
        whole_sidecar(plan.sidecar[0].service, plan.sidecar[0].token);
  else if (const auto* earlier = state_->find_sidecar(definition.id()))
    // It stays, though this registration names none.
    *definition.mutable_connect()->mutable_sidecar_service() = kept_definition(
        state_->registered_service(earlier->service.id()), earlier->credential.token);
  std::vector<m::KeptCheck> checks;
  for (const auto* planned : {&plan.main, plan.sidecar.empty() ? nullptr : plan.sidecar.data()}) {
    if (planned == nullptr)
      continue;
    for (const auto& check : planned->checks)
      checks.push_back(kept_check(check, {.token = planned->token}));
  }
  return store_->save(kept, checks);
}

m::result<void> local_registry_state::keep(const planned_check& planned,
                                           const sync_credential& credential) {
  return store_ ? store_->save(kept_check(planned, credential)) : m::result<void>();
}

m::ServiceDefinition local_registry_state::kept_definition(m::NodeService service,
                                                           const std::string& token) const {
  if (unhosted_.contains(service.id()))
    (*service.mutable_proxy()->mutable_config()->mutable_fields())[m::hosted_key].set_bool_value(
        true);
  return whole_sidecar(service, token);
}

void local_registry_state::keep_report(const std::string& check_id) {
  const auto* check = state_->find_check(check_id);
  if (!store_ || check == nullptr)
    return;
  auto output = check->shown.output();
  // update_check adds the prefix again.
  if (const auto prefix = output.find(": "); check->sets_tags() && prefix != std::string::npos)
    output.erase(0, prefix + 2);
  const stored_check_state kept{check_id, check->status(), std::move(output),
                                needs_.unix_now_ns() + check->definition.ttl(),
                                check->sets_tags() ? failures_.fence() : 0};
  if (auto saved = store_->save(kept); !saved)
    log::warn("agent: failed to persist the state of check {}: {}", check_id, saved.error().detail);
}

void local_registry_state::forget_file(removal remove, const std::string& id) {
  if (!store_)
    return;
  if (auto removed = (*store_.*remove)(id); !removed)
    log::warn("agent: failed to remove the persisted file of {}: {}", id, removed.error().detail);
}

// -- a start -------------------------------------------------------------------

// Services only: their checks may belong to one that the configuration has yet to name.
void local_registry_state::restore_services() {
  if (settings_.data_dir.empty())
    return;
  const auto fail_to_restore = [](const std::string& why) {
    fatal("failed to restore services and checks: " + why +
          "; check the permissions and the disk, then start the agent again");
  };
  auto opened = registry_store::open(settings_.data_dir);
  if (!opened) {
    if (registry_store::may_have_files(settings_.data_dir))
      fail_to_restore(opened.error().detail);
    log::error(
        "agent: cannot persist services and checks, so they will be lost at restart; check the "
        "data directory: {}",
        opened.error().detail);
    return;
  }
  store_.emplace(*std::move(opened));
  auto kept = store_->load();
  // Without its checks a service would pass, and checks without their service would be deleted.
  if (!kept.io_error.empty())
    fail_to_restore(kept.io_error);
  for (const auto& warning : kept.warnings)
    log::warn("agent: skipped a persisted service or check file: {}", warning);
  if (!kept.write_error.empty())
    log::warn(
        "agent: failed to update the persisted services and checks; correct this and restart "
        "before switching to Consul: {}",
        kept.write_error);
  restore_ports(std::move(kept.ports));
  for (const auto& service : kept.services)
    restore_service(service);
  kept_checks_ = std::move(kept.checks);
}

void local_registry_state::restore_checks() {
  for (const auto& check : std::exchange(kept_checks_, {})) {
    // What the configuration names as well is as it says.
    if (state_->find_check(check.check().id()) == nullptr)
      restore_check(check);
  }
}

void local_registry_state::restore_service(const m::KeptService& kept) {
  auto context = plan_context(definition_origin::api);
  context.was_kept = true;
  // A service stays registered when hosting is turned off.
  context.hosted_sidecars = context.hosted_sidecars_from_api = true;
  auto plan = plan_service(kept.service(), context);
  if (!plan) {
    log::warn("agent: failed to restore service {}: {}; register it again", kept.service().id(),
              plan.error().detail);
    return;
  }
  std::set<std::string> unhosted;
  if (!settings_.hosted_sidecars || !settings_.hosted_sidecars_from_api) {
    drop_hosting(plan->main.service, unhosted);
    for (auto& sidecar : plan->sidecar)
      drop_hosting(sidecar.service, unhosted);
  }
  if (plan->main.token.empty())
    plan->main.token = kept.token();
  for (auto& sidecar : plan->sidecar) {
    // A sidecar's checks have files of their own, like all others.
    sidecar.checks.clear();
    if (sidecar.token.empty())
      sidecar.token = plan->main.token;
  }
  apply(*plan, definition_origin::api,
        kept.token_is_recorded() ? token_fallback::default_token : token_fallback::node, false);
  unhosted_.merge(unhosted);
}

void local_registry_state::restore_check(const m::KeptCheck& kept) {
  const auto& definition = kept.check();
  const auto* service = state_->find_service(definition.service_id());
  if (!definition.service_id().empty() && service == nullptr) {
    log::warn("agent: failed to restore check {}: its service {} is not registered",
              definition.id(), definition.service_id());
    forget_file(&registry_store::remove_check, definition.id());
    return;
  }
  const auto credential = kept.token_is_recorded() || !kept.token().empty()
                              ? sync_credential{.token = kept.token()}
                              : state_->credential_of(definition.service_id());
  if (m::is_maintenance(definition.id())) {
    apply(maintenance_check(settings_.node.node(), service, definition.notes()), credential,
          definition_origin::api);
    return;
  }
  auto planned = plan_lone_check(definition, service, plan_context(definition_origin::api));
  if (!planned) {
    log::warn("agent: failed to restore check {}: {}; register it again", definition.id(),
              planned.error().detail);
    return;
  }
  apply(*planned, credential, definition_origin::api);
}

void local_registry_state::restore_report(const local_state::check_entry& check) {
  const auto kept = store_ ? store_->load_state(check.shown.check_id()) : std::nullopt;
  if (kept && kept->expires_unix_ns > needs_.unix_now_ns())
    state_->update_check(kept->check_id, kept->status, kept->output, now());
}

}  // namespace troupe::actors
