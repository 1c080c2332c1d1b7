// What outlives the process: definitions that came by the API, and reports of TTL checks.
#include <utility>

#include "actors/agent/registry/local_registry_actor_state.hpp"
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

void local_registry_state::keep_report(const std::string& check_id) {
  if (const auto* check = state_->find_check(check_id))
    files_.keep_report(*check, node_.unix_now_ns(), failures_.fence());
}

// -- a start -------------------------------------------------------------------

// Services only: their checks may belong to one that the configuration has yet to name.
void local_registry_state::restore_services() {
  const auto services = files_.load(settings_.data_dir);
  ports_.emplace(settings_.agent_listeners, files_.port_queues(), settings_.is_local_address);
  for (const auto& service : services)
    restore_service(service);
}

void local_registry_state::restore_checks() {
  for (const auto& check : files_.take_checks()) {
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
  files_.note_unhosted(std::move(unhosted));
}

void local_registry_state::restore_check(const m::KeptCheck& kept) {
  const auto& definition = kept.check();
  const auto* service = state_->find_service(definition.service_id());
  if (!definition.service_id().empty() && service == nullptr) {
    log::warn("agent: failed to restore check {}: its service {} is not registered",
              definition.id(), definition.service_id());
    files_.forget_file(&registry_store::remove_check, definition.id());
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
  const auto kept = files_.load_report(check.shown.check_id());
  if (kept && kept->expires_unix_ns > node_.unix_now_ns())
    state_->update_check(kept->check_id, kept->status, kept->output, now());
}

}  // namespace troupe::actors
