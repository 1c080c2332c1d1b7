// What the configuration names takes the place of what it named before, as a whole or not at all.
// The first time the registry begins its work: until then it does not know all that there is.
#include <map>
#include <set>
#include <utility>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors {

namespace {

using m::errc;
using m::failure;

constexpr auto configured = definition_origin::configuration;

failure not_registered(const char* kind, const std::string& name, const std::string& why) {
  return {errc::bad_request,
          "Failed to register " + std::string(kind) + " " + m::go_quote(name) + ": " + why};
}

void note_ids(const planned_service& planned, local_registry_state::named_ids& named) {
  named.services[planned.service.id()] = planned.service;
  for (const auto& check : planned.checks)
    named.checks.insert(check.shown.check_id());
}

}  // namespace

caf::result<m::Done> local_registry_state::on_configured(const m::ConfiguredDefinitions& all) {
  const auto named = plan_configured(all);
  if (!named)
    return to_caf(named.error());
  apply_settings(all);
  drop_unnamed(*named);
  // Planned once more: the sidecars' ports depend on each other, and on what was dropped.
  auto context = plan_context(configured);
  const auto ports = ports_->assign_sidecar_ports(*state_, all, files_.sidecar_ports());
  files_.keep_sidecar_ports(ports);
  context.sidecar_port = [&ports](const std::string& id) { return ports.at(id); };
  for (const auto& service : all.services()) {
    if (const auto plan = plan_service(service, context))
      apply(*plan, configured, token_fallback::configuration, false);
    else
      log::error("agent: failed to register service {}: {}", service.name(), plan.error().detail);
  }
  for (const auto& check : all.checks()) {
    const auto* service = state_->find_service(check.service_id());
    if (const auto planned = plan_lone_check(check, service, plan_context(configured)))
      apply(*planned, {check.token(), token_fallback::configuration}, configured);
    else
      log::error("agent: failed to register check {}: {}", check.name(), planned.error().detail);
  }
  if (!std::exchange(is_configured_, true)) {
    restore_checks();
    end_restoring();
  }
  changed();
  return m::Done{};  // servers may be far away when the node starts
}

void local_registry_state::apply_settings(const m::ConfiguredDefinitions& all) {
  state_->set_discard_check_output(all.discard_check_output());
  using sorted = std::map<std::string, std::string>;
  auto& meta = *settings_.node.mutable_meta();
  if (sorted(meta.begin(), meta.end()) == sorted(all.node_meta().begin(), all.node_meta().end()))
    return;
  meta = all.node_meta();
  // A write in progress would mark the node as synced, with its old metadata.
  core_->compare_before_sending();
}

// Changes nothing.
m::result<local_registry_state::named_ids> local_registry_state::plan_configured(
    const m::ConfiguredDefinitions& all) const {
  named_ids named;
  for (const auto& service : all.services()) {
    const auto plan = plan_service(service, plan_context(configured));
    if (!plan)
      return not_registered("service", service.name(), plan.error().detail);
    note_ids(plan->main, named);
    for (const auto& sidecar : plan->sidecar)
      note_ids(sidecar, named);
  }
  for (const auto& check : all.checks()) {
    const auto valid = validate_lone_check(check, settings_.rules);
    if (!valid)
      return not_registered("check", check.name(), valid.error().detail);
    const auto* service = service_after_reload(check.service_id(), named);
    if (service == nullptr && !check.service_id().empty())
      return not_registered("check", check.name(),
                            "ServiceID " + m::go_quote(check.service_id()) + " does not exist");
    const auto planned = plan_lone_check(check, service, plan_context(configured));
    if (!planned)
      return not_registered("check", check.name(), planned.error().detail);
    named.checks.insert(planned->shown.check_id());
  }
  return named;
}

// One that the configuration names, or that came by the API and stays.
const m::NodeService* local_registry_state::service_after_reload(const std::string& id,
                                                                 const named_ids& named) const {
  if (const auto found = named.services.find(id); found != named.services.end())
    return &found->second;
  const auto found = state_->services().find(id);
  const bool stays = found != state_->services().end() && found->second.origin != configured;
  return stays ? &found->second.service : nullptr;
}

void local_registry_state::drop_unnamed(const named_ids& named) {
  std::vector<std::string> services;
  for (const auto& [id, entry] : state_->services()) {
    if (entry.origin == configured && !named.services.contains(id))
      services.push_back(id);
  }
  for (const auto& id : services)
    drop_service(id);
  std::vector<std::string> checks;
  for (const auto& [id, entry] : state_->checks()) {
    if (entry.origin == configured && !named.checks.contains(id))
      checks.push_back(id);
  }
  for (const auto& id : checks)
    drop_check(id);
}

}  // namespace troupe::actors
