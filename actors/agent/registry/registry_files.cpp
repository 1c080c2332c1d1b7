#include "actors/agent/registry/registry_files.hpp"

#include <google/protobuf/util/message_differencer.h>

#include "actors/agent/registry/sidecar.hpp"
#include "actors/runtime/fatal.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/mesh/central_config.hpp"

namespace troupe::actors {

namespace m = messages;

namespace {

m::KeptCheck kept_check(const planned_check& planned, const sync_credential& credential) {
  m::KeptCheck kept;
  kept.set_token(credential.token);
  kept.set_token_is_recorded(credential.fallback == token_fallback::default_token);
  *kept.mutable_check() = planned.asked;
  return kept;
}

}  // namespace

std::vector<m::KeptService> registry_files::load(const std::string& data_dir) {
  if (data_dir.empty())
    return {};
  const auto fail_to_restore = [](const std::string& why) {
    fatal("failed to restore services and checks: " + why +
          "; check the permissions and the disk, then start the agent again");
  };
  auto opened = registry_store::open(data_dir);
  if (!opened) {
    if (registry_store::may_have_files(data_dir))
      fail_to_restore(opened.error().detail);
    log::error(
        "agent: cannot persist services and checks, so they will be lost at restart; check the "
        "data directory: {}",
        opened.error().detail);
    return {};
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
  kept_ports_ = std::move(kept.ports);
  kept_checks_ = std::move(kept.checks);
  return std::move(kept.services);
}

// -- definitions ---------------------------------------------------------------

m::result<void> registry_files::keep(const local_state& state, const service_plan& plan,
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
  else if (const auto* earlier = state.find_sidecar(definition.id()))
    // It stays, though this registration names none.
    *definition.mutable_connect()->mutable_sidecar_service() =
        kept_definition(state.registered_service(earlier->service.id()), earlier->credential.token);
  std::vector<m::KeptCheck> checks;
  for (const auto* planned : {&plan.main, plan.sidecar.empty() ? nullptr : plan.sidecar.data()}) {
    if (planned == nullptr)
      continue;
    for (const auto& check : planned->checks)
      checks.push_back(kept_check(check, {.token = planned->token}));
  }
  return store_->save(kept, checks);
}

m::result<void> registry_files::keep(const planned_check& planned,
                                     const sync_credential& credential) {
  return store_ ? store_->save(kept_check(planned, credential)) : m::result<void>();
}

// A service and its sidecar share a file, so both change or neither does.
m::result<void> registry_files::keep_updated(const local_state& state, const std::string& id,
                                             const services_by_id& updated) {
  if (!store_)
    return {};
  const auto definition_of = [&](const std::string& each, const std::string& token) {
    const auto found = updated.find(each);
    return kept_definition(found == updated.end() ? state.registered_service(each) : found->second,
                           token);
  };
  const auto& owner = state.persisted_with(id);
  m::KeptService kept;
  kept.set_token(owner.credential.token);
  kept.set_token_is_recorded(owner.credential.fallback == token_fallback::default_token);
  *kept.mutable_service() = definition_of(owner.service.id(), {});
  if (const auto* sidecar = state.find_sidecar(owner.service.id()))
    *kept.mutable_service()->mutable_connect()->mutable_sidecar_service() =
        definition_of(sidecar->service.id(), sidecar->credential.token);
  return store_->save(kept);
}

m::ServiceDefinition registry_files::kept_definition(m::NodeService service,
                                                     const std::string& token) const {
  if (unhosted_.contains(service.id()))
    (*service.mutable_proxy()->mutable_config()->mutable_fields())[m::hosted_key].set_bool_value(
        true);
  return whole_sidecar(service, token);
}

void registry_files::forget_file(removal remove, const std::string& id) {
  if (!store_)
    return;
  if (auto removed = (*store_.*remove)(id); !removed)
    log::warn("agent: failed to remove the persisted file of {}: {}", id, removed.error().detail);
}

// -- TTL updates ---------------------------------------------------------------

void registry_files::keep_report(const local_state::check_entry& check, std::int64_t unix_now_ns,
                                 std::uint64_t tag_fence) {
  if (!store_)
    return;
  const auto& check_id = check.shown.check_id();
  auto output = check.shown.output();
  // update_check adds the prefix again.
  if (const auto prefix = output.find(": "); check.sets_tags() && prefix != std::string::npos)
    output.erase(0, prefix + 2);
  const stored_check_state kept{check_id, check.status(), std::move(output),
                                unix_now_ns + check.definition.ttl(),
                                check.sets_tags() ? tag_fence : 0};
  if (auto saved = store_->save(kept); !saved)
    log::warn("agent: failed to persist the state of check {}: {}", check_id, saved.error().detail);
}

std::optional<stored_check_state> registry_files::load_report(const std::string& check_id) const {
  return store_ ? store_->load_state(check_id) : std::nullopt;
}

// -- ports ---------------------------------------------------------------------

port_owners::queue_map registry_files::port_queues() const {
  port_owners::queue_map queues;
  for (const auto& [port, queue] : kept_ports_.queues())
    queues[port].assign(queue.ids().begin(), queue.ids().end());
  return queues;
}

std::map<std::string, int> registry_files::sidecar_ports() const {
  return {kept_ports_.sidecars().begin(), kept_ports_.sidecars().end()};
}

void registry_files::keep_port_queues(const port_owners::queue_map& queues) {
  auto kept = kept_ports_;
  kept.clear_queues();
  for (const auto& [port, ids] : queues)
    (*kept.mutable_queues())[port].mutable_ids()->Assign(ids.begin(), ids.end());
  keep_ports(std::move(kept));
}

void registry_files::keep_sidecar_ports(const std::map<std::string, int>& ports) {
  auto kept = kept_ports_;
  kept.clear_sidecars();
  kept.mutable_sidecars()->insert(ports.begin(), ports.end());
  keep_ports(std::move(kept));
}

void registry_files::retry_unsaved_ports() {
  if (ports_are_unsaved_)
    save_ports();
}

void registry_files::keep_ports(m::KeptPorts kept) {
  if (!ports_are_unsaved_ && google::protobuf::util::MessageDifferencer::Equals(kept, kept_ports_))
    return;
  kept_ports_ = std::move(kept);
  save_ports();
}

void registry_files::save_ports() {
  const auto saved = store_ ? store_->save(kept_ports_) : m::result<void>();
  if (!std::exchange(ports_are_unsaved_, !saved) && !saved)
    log::error(
        "agent: failed to persist the owners of ports, so a restart may change them; retrying: {}",
        saved.error().detail);
}

}  // namespace troupe::actors
