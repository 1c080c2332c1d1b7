// Port ownership, automatic sidecar ports, and the check that says why a proxy does not serve.
#include <algorithm>
#include <utility>

#include <fmt/core.h>
#include <google/protobuf/util/message_differencer.h>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/central_config.hpp"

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

// A proxy that is not hosted goes on running. Central ports are known later than all others, so
// losing one does not show that it came second.
bool makes_critical(const m::NodeService& registered, int lost_port) {
  const auto own = claimant_of(registered, [](const std::string&) { return true; });
  return own.is_hosted || std::ranges::count(own.claims, lost_port, &port_claim::port) != 0;
}

std::string sidecar_id_in(const m::ServiceDefinition& parent) {
  return sidecar_id_of(parent.id().empty() ? parent.name() : parent.id());
}

bool has_automatic_port(const m::ServiceDefinition& parent) {
  return parent.connect().has_sidecar_service() && needs_sidecar_port(parent);
}

std::set<int> explicit_ports(const m::ConfiguredDefinitions& all) {
  std::set<int> ports;
  for (const auto& parent : all.services()) {
    for (const auto* each : {&parent, &parent.connect().sidecar_service()}) {
      ports.insert(each->port());
      for (const auto& upstream : each->proxy().upstreams())
        ports.insert(upstream.local_bind_port());
    }
  }
  return ports;
}

}  // namespace

// -- ownership -----------------------------------------------------------------

void local_registry_state::note_ports(const std::string& id) {
  const auto found = state_->services().find(id);
  if (found == state_->services().end() || !m::is_hosted(found->second.service))
    sidecar_problems_.erase(id);
  if (found == state_->services().end())
    return ports_->remove(id);
  auto claimant = claimant_of(found->second.service, needs_.is_local_address);
  claimant.is_from_file = found->second.origin == definition_origin::configuration;
  claimant.credential = found->second.credential;
  ports_->put(id, std::move(claimant));
}

m::result<void> local_registry_state::permit_ports(const m::RequestContext& context,
                                                   const service_plan& plan) const {
  port_owners::claimants added;
  const auto add = [&](const planned_service& planned) {
    auto& claimant = added[planned.service.id()];
    claimant = claimant_of(state_->with_central_config(planned.service), needs_.is_local_address);
    claimant.credential = {.token = planned.token};
  };
  add(plan.main);
  for (const auto& sidecar : plan.sidecar)
    add(sidecar);
  const auto conflict = ports_->conflict_of(added);
  if (!conflict)
    return {};
  const auto* owner = state_->find_service(conflict->owner);
  const bool may_read = owner == nullptr || authorize(needs_.access, context, resource::service,
                                                      owner->service(), access::read);
  return m::failure{m::errc::bad_request, "Service " + m::go_quote(plan.main.service.id()) + " " +
                                              conflict->text(may_read)};
}

void local_registry_state::decide_ports() {
  const auto lacks_central_config = [this](const std::string& id) {
    const auto found = state_->proxies().find(id);
    return settings_.central_service_config && found != state_->proxies().end() &&
           !found->second.central;
  };
  if (ports_->decide(lacks_central_config)) {
    auto kept = kept_ports_;
    kept.clear_queues();
    for (const auto& [port, ids] : ports_->queues())
      (*kept.mutable_queues())[port].mutable_ids()->Assign(ids.begin(), ids.end());
    keep_ports(std::move(kept));
  }
  auto problems = sidecar_problems_;
  for (const auto& [id, conflict] : ports_->conflicts()) {
    if (makes_critical(state_->registered_service(id), conflict.claim.port))
      problems[id] = conflict.text(true);
  }
  for (const auto& id : unhosted_)
    problems[id] = fmt::format(
        "not running: connect.{} is false; register it again without Hosted, and run its proxy",
        settings_.hosted_sidecars ? "hosted_sidecars_from_api" : "hosted_sidecars");
  for (const auto& id : std::exchange(with_problem_, {}))
    problems.try_emplace(id);
  for (const auto& [id, problem] : problems)
    show_problem(id, problem);
}

// -- health ----------------------------------------------------------------------

void local_registry_state::note_sidecar_problems(const m::RegistryTick& report) {
  for (const auto& [id, problem] : report.sidecar_problems()) {
    const auto* service = state_->find_service(id);
    if (problem.empty() || service == nullptr || !m::is_hosted(*service))
      sidecar_problems_.erase(id);
    else
      sidecar_problems_[id] = problem;
  }
}

// Runs in every turn, so the check returns if a caller removes or replaces it.
void local_registry_state::show_problem(const std::string& id, const std::string& problem) {
  const auto check_id = "_proxy:" + id;
  const auto* check = state_->find_check(check_id);
  const bool is_shown = check != nullptr && check->shown.type() == problem_check_type;
  const auto credential = state_->credential_of(id);
  if (!problem.empty())
    with_problem_.insert(id);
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
  unreported_.insert(id);
  core_->on_local_change();
}

// -- automatic ports of configured sidecars ------------------------------------------

// Those that had a port choose first.
std::map<std::string, int> local_registry_state::assign_sidecar_ports(
    const m::ConfiguredDefinitions& all) {
  std::map<std::string, int> assigned;
  auto reserved = explicit_ports(all);
  reserved.merge(ports_->claimed_ports());
  for (const bool had_port : {true, false}) {
    for (const auto& parent : all.services()) {
      const auto id = sidecar_id_in(parent);
      if (!has_automatic_port(parent) || assigned.contains(id) ||
          kept_ports_.sidecars().contains(id) != had_port)
        continue;
      assigned[id] =
          state_->sidecar_port(id, reserved, had_port ? kept_ports_.sidecars().at(id) : 0);
      reserved.insert(assigned[id]);
    }
  }
  auto kept = kept_ports_;
  kept.clear_sidecars();
  kept.mutable_sidecars()->insert(assigned.begin(), assigned.end());
  keep_ports(std::move(kept));
  return assigned;
}

// -- the file ----------------------------------------------------------------------

void local_registry_state::restore_ports(m::KeptPorts kept) {
  kept_ports_ = std::move(kept);
  port_owners::queue_map queues;
  for (const auto& [port, queue] : kept_ports_.queues())
    queues[port].assign(queue.ids().begin(), queue.ids().end());
  ports_.emplace(settings_.agent_listeners, std::move(queues));
}

void local_registry_state::keep_ports(m::KeptPorts kept) {
  if (!ports_are_unsaved_ && google::protobuf::util::MessageDifferencer::Equals(kept, kept_ports_))
    return;
  kept_ports_ = std::move(kept);
  save_ports();
}

void local_registry_state::save_ports() {
  const auto saved = store_ ? store_->save(kept_ports_) : m::result<void>();
  if (!std::exchange(ports_are_unsaved_, !saved) && !saved)
    log::error(
        "agent: failed to persist the owners of ports, so a restart may change them; retrying: {}",
        saved.error().detail);
}

}  // namespace troupe::actors
