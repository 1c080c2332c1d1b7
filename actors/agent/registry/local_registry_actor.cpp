#include "actors/agent/registry/local_registry_actor.hpp"

#include <algorithm>
#include <utility>

#include <caf/actor_clock.hpp>

#include "actors/agent/registry/content_hash.hpp"
#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/health_prober/check_validation.hpp"
#include "actors/rpc/filter_deadline.hpp"
#include "actors/rpc/patience.hpp"
#include "actors/rpc/query_time.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolated_request.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/filter/expression.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/queries.hpp"

namespace troupe::actors {

namespace {

namespace limits = m::limits;
using m::errc;
using m::failure;

failure unknown_service(const std::string& id) {
  return {errc::not_found, "Unknown service ID " + m::go_quote(id) +
                               ". Ensure that the service ID is passed, not the service name."};
}

failure unknown_check(const std::string& id) {
  return {errc::not_found, "Unknown check ID " + m::go_quote(id) +
                               ". Ensure that the check ID is passed, not the check name."};
}

constexpr auto by_api = definition_origin::api;

// The token that was authorized is the one that syncs.
const std::string& registering_token(const m::RequestContext& context, const std::string& in_body) {
  return context.token().empty() ? in_body : context.token();
}

m::result<void> check_storable(const local_registry_settings& settings, const service_plan& plan) {
  if (!settings.check_storable)
    return {};
  const auto main = settings.check_storable(plan.main.service);
  return !main || plan.sidecar.empty() ? main
                                       : settings.check_storable(plan.sidecar.front().service);
}

m::Stats count_definitions(const local_state& state) {
  int ttls = 0;
  int monitors = 0;
  for (const auto& [id, check] : state.checks()) {
    const auto& type = check.shown.type();
    if (type == "ttl")
      ++ttls;
    else if (!type.empty() && type != "maintenance")
      ++monitors;
  }
  m::Stats stats;
  auto& values = *stats.mutable_values();
  values["services"] = std::to_string(state.services().size());
  values["checks"] = std::to_string(state.checks().size());
  values["check_ttls"] = std::to_string(ttls);
  values["check_monitors"] = std::to_string(monitors);
  return stats;
}

}  // namespace

local_registry_state::~local_registry_state() {
  for (const auto& [id, running] : probers_)
    caf::anon_send_exit(running.handle, caf::exit_reason::user_shutdown);
}

local_registry_actor::behavior_type local_registry_state::start(local_registry_settings settings) {
  settings_ = std::move(settings);
  random_.seed(node_.random_seed());
  state_.emplace(
      local_state_options{.datacenter = settings_.node.datacenter(),
                          .check_update_interval = settings_.check_update_interval,
                          .sidecar_ports = settings_.sidecar_ports,
                          .on_service_change = [this] { settings_.services->store(nullptr); }},
      random_);
  core_.emplace(settings_.anti_entropy, random_, now());
  exposed_.emplace(settings_.expose_ports);
  reaper_.emplace(*node_.conditions, settings_.reap_interval, now());
  subscribe_to_acl_changes();
  restore_services();
  return {
      // From the gateway.
      [this](const m::RegisterService& request) { return on_register_service(request); },
      [this](const m::DeregisterService& request) { return on_deregister_service(request); },
      [this](const m::RegisterCheck& request) { return on_register_check(request); },
      [this](const m::DeregisterCheck& request) { return on_deregister_check(request); },
      [this](const m::UpdateTtlCheck& report) { return on_ttl_report(report); },
      [this](const m::SetMaintenance& request) { return on_maintenance(request); },
      isolated(self_, this, &local_registry_state::on_services),
      isolated(self_, this, &local_registry_state::on_services_json),
      isolated(self_, this, &local_registry_state::on_service),
      isolated(self_, this, &local_registry_state::on_checks),
      isolated(self_, this, &local_registry_state::on_health),
      [this](const m::CancelQuery& cancel) { on_cancel(cancel); },
      // From agent_self.
      [this](const m::AgentSelfQuery& query) { return on_stats(query); },
      // From the node, at the start and on a reload.
      [this](const m::ConfiguredDefinitions& all) { return on_configured(all); },
      // From a prober.
      [this](const m::CheckUpdate& update) { on_check_update(update); },
      // From its own timer and the hosted sidecars, and when permissions or tokens change.
      [this](const m::RegistryNotice& tick) { on_tick(tick); },
  };
}

// -- requests ----------------------------------------------------------------

caf::result<m::Done> local_registry_state::on_register_service(const m::RegisterService& request) {
  if (request.has_update()) {
    const auto& id = request.service().id();
    if (state_->find_service(id) == nullptr)
      return to_caf(unknown_service(id));
    return on_update_service(request.context(), id, request.update());
  }
  auto definition = request.service();
  if (auto allowed = authorize(node_.access, request.context(), resource::service,
                               definition.name(), access::write);
      !allowed)
    return to_caf(allowed.error());
  definition.set_token(registering_token(request.context(), request.service().token()));
  auto plan = plan_service(definition, plan_context(by_api));
  if (!plan)
    return to_caf(plan.error());
  if (auto allowed = permit(request, *plan); !allowed)
    return to_caf(allowed.error());
  if (const auto& id = plan->main.service.id();
      definition.enable_tag_override() && !request.replace_existing_checks() &&
      state_->find_service(id) != nullptr && !state_->tag_checks_of(id).empty())
    return to_caf(failure{errc::bad_request, tag_override_conflict});
  if (auto allowed = permit_ports(request.context(), *plan); !allowed)
    return to_caf(allowed.error());
  if (auto storable = check_storable(settings_, *plan); !storable)
    return to_caf(storable.error());
  if (auto kept = files_.keep(*state_, *plan, request); !kept)
    return to_caf(kept.error());
  apply(*plan, by_api, token_fallback::default_token, request.replace_existing_checks());
  std::set<std::string> services{plan->main.service.id()};
  for (const auto& sidecar : plan->sidecar)
    services.insert(sidecar.service.id());
  return changed_by_request(std::move(services));
}

caf::result<m::Done> local_registry_state::on_deregister_service(
    const m::DeregisterService& request) {
  if (is_elsewhere(request.context(), request.node()))
    return give_order(
        request.context(), request.node(),
        {.what = agent_order::deed::remove_service, .service_id = request.service_id()});
  const auto* service = state_->find_service(request.service_id());
  if (dismiss_reaped(request.context(), request.service_id()) && service == nullptr)
    return m::Done{};
  if (service == nullptr)
    return to_caf(unknown_service(request.service_id()));
  if (auto allowed = check_write_allowed(request.context(), service->id()); !allowed)
    return to_caf(allowed.error());
  drop_service(request.service_id(), request.context().token());
  return changed_by_request();
}

caf::result<m::Done> local_registry_state::on_register_check(const m::RegisterCheck& request) {
  const auto& definition = request.check();
  if (auto valid = validate_lone_check(definition, settings_.rules); !valid)
    return to_caf(valid.error());
  const m::NodeService* service = nullptr;
  if (!definition.service_id().empty()) {
    service = state_->find_service(definition.service_id());
    if (service == nullptr)
      return to_caf(failure{errc::not_found, "ServiceID " + m::go_quote(definition.service_id()) +
                                                 " does not exist"});
  }
  if (auto allowed = check_write_allowed(request.context(), definition.service_id()); !allowed)
    return to_caf(allowed.error());
  auto planned = plan_lone_check(definition, service, plan_context(by_api));
  if (!planned)
    return to_caf(planned.error());
  const auto who = find_caller(request.context());
  if (!who)
    return to_caf(who.error());
  if (auto allowed = permit(**who, planned->shown); !allowed)
    return to_caf(allowed.error());
  const sync_credential credential{.token =
                                       registering_token(request.context(), definition.token())};
  if (const auto* replaced = state_->find_check(planned->shown.check_id())) {
    if (auto unlisted = unlist_tags_of(*replaced, request.context(), definition); !unlisted)
      return to_caf(unlisted.error());
  }
  if (auto kept = files_.keep(*planned, credential); !kept)
    return to_caf(kept.error());
  apply(*planned, credential, by_api);
  answer_waiters();
  return changed_by_request();
}

caf::result<m::Done> local_registry_state::on_deregister_check(const m::DeregisterCheck& request) {
  const auto* check = state_->find_check(request.check_id());
  if (check == nullptr)
    return to_caf(unknown_check(request.check_id()));
  if (auto allowed = check_write_allowed(request.context(), check->shown.service_id()); !allowed)
    return to_caf(allowed.error());
  if (auto unlisted = unlist_tags_of(*check, request.context()); !unlisted)
    return to_caf(unlisted.error());
  drop_check(request.check_id(), request.context().token());
  return changed_by_request();
}

caf::result<m::Done> local_registry_state::on_ttl_report(const m::UpdateTtlCheck& report) {
  const auto& id = report.check_id();
  const auto* check = state_->find_check(id);
  if (check == nullptr)
    return to_caf(unknown_check(id));
  if (auto allowed = check_write_allowed(report.context(), check->shown.service_id()); !allowed)
    return to_caf(allowed.error());
  const auto found = probers_.find(id);
  if (check->shown.type() != "ttl" || found == probers_.end())
    return to_caf(
        failure{errc::failed, "CheckID " + m::go_quote(id) + " does not have associated TTL"});
  if (!is_status(report.status()))
    return to_caf(failure{errc::bad_request, "Invalid check status: '" + report.status() + "'"});
  // Shown at once: who reported may ask in the next moment. The prober only measures the time.
  const auto output_max = static_cast<std::size_t>(check->definition.output_max_size());
  const auto output = settings_.rules.cut_output(report.output(), output_max);
  found->second.reported = now();
  m::TtlReport to_prober;
  to_prober.set_status(report.status());
  to_prober.set_output(output);
  take_result(*check, report.status(), output);
  keep_report(id);
  self_->send(found->second.handle, std::move(to_prober));  // now it shares the response's wakeup
  if (check->sets_tags()) {
    resend_unseen_tags(*check);
    turn();
  }
  return m::Done{};
}

caf::result<m::Done> local_registry_state::on_maintenance(const m::SetMaintenance& request) {
  if (is_elsewhere(request.context(), request.node()))
    return give_order(request.context(), request.node(),
                      {.what = request.enable() ? agent_order::deed::begin_maintenance
                                                : agent_order::deed::end_maintenance,
                       .service_id = request.service_id(),
                       .reason = request.reason()});
  const m::NodeService* service = nullptr;
  if (!request.service_id().empty()) {
    service = state_->find_service(request.service_id());
    if (service == nullptr)
      return to_caf(unknown_service(request.service_id()));
  }
  if (auto allowed = check_write_allowed(request.context(), request.service_id()); !allowed)
    return to_caf(allowed.error());
  if (auto set = set_maintenance(service, request.enable(), request.reason(),
                                 {.token = request.context().token()});
      !set)
    return to_caf(set.error());
  return changed_by_request();
}

caf::result<m::LocalServices> local_registry_state::on_services(
    const m::LocalServicesQuery& query) {
  const auto who = find_caller(query.context());
  if (!who)
    return to_caf(who.error());
  const auto filter =
      m::filter::expression::compile(query.filter(), *m::AgentService::descriptor());
  if (!filter)
    return to_caf(filter.error());
  const filter_deadline deadline(patience_passed_on(patience_of(query, node_.hold_timeout)));
  m::LocalServices answer;
  for (const auto& [id, entry] : state_->services()) {
    if (!(*who)->may.allow(resource::service, entry.service.service(), access::read)) {
      answer.set_filtered(is_named(**who));
      continue;
    }
    auto service = state_->agent_service(entry.service);
    if (filter->matches(service))
      (*answer.mutable_services())[id] = std::move(service);
  }
  if (deadline.has_stopped())
    return to_caf(filter_timed_out());
  return answer;
}

caf::result<m::LocalServicesJson> local_registry_state::on_services_json(
    const m::LocalServicesJsonQuery& query) {
  auto list = settings_.services->load();
  if (!list) {
    auto made = std::make_shared<service_list>(node_.access);
    for (const auto& [id, entry] : state_->services())
      made->add(state_->agent_service(entry.service));
    settings_.services->store(list = std::move(made));
  }
  auto answer = list->read(query.context());
  if (!answer)
    return to_caf(answer.error());
  return *std::move(answer);
}

caf::result<m::LocalService> local_registry_state::on_service(const m::LocalServiceQuery& query) {
  hash_waiter waiter{query.service_id(), query.hash(), query.context(),
                     now() + with_jitter(query_time(query.wait_ms()), random_),
                     self_->make_response_promise<m::LocalService>()};
  auto promise = waiter.promise;
  if (!answer_if_due(waiter)) {
    if (waiters_.size() >= limits::waiting_queries_max) {
      messages::limit_reached<"waiting_queries_max">();
      promise.deliver(to_caf({errc::too_many_requests, "too many blocking queries on this agent"}));
      return promise;
    }
    waiters_.push_back(std::move(waiter));
    schedule_tick();
  }
  return promise;
}

caf::result<m::LocalChecks> local_registry_state::on_checks(const m::LocalChecksQuery& query) {
  const auto who = find_caller(query.context());
  if (!who)
    return to_caf(who.error());
  const auto filter = m::filter::expression::compile(query.filter(), *m::HealthCheck::descriptor());
  if (!filter)
    return to_caf(filter.error());
  const filter_deadline deadline(patience_passed_on(patience_of(query, node_.hold_timeout)));
  m::LocalChecks answer;
  for (const auto& [id, entry] : state_->checks()) {
    const bool of_service = !entry.shown.service_id().empty();
    const bool allowed = (*who)->may.allow(
        of_service ? resource::service : resource::node,
        of_service ? entry.shown.service_name() : entry.shown.node(), access::read);
    if (!allowed)
      answer.set_filtered(is_named(**who));
    else if (filter->matches(entry.shown))
      (*answer.mutable_checks())[id] = entry.shown;
  }
  if (deadline.has_stopped())
    return to_caf(filter_timed_out());
  return answer;
}

caf::result<m::LocalHealth> local_registry_state::on_health(const m::LocalHealthQuery& query) {
  const auto* by_id = state_->find_service(query.service_id());
  const auto& service_name = by_id != nullptr ? by_id->service() : query.service_name();
  const auto allowed =
      service_name.empty()
          ? identify(node_.access, query.context())
          : authorize(node_.access, query.context(), resource::service, service_name, access::read);
  if (!allowed)
    return to_caf(allowed.error());
  m::LocalHealth answer;
  if (!query.service_id().empty()) {
    if (by_id != nullptr)
      *answer.add_instances() = state_->health_of(*by_id);
    return answer;
  }
  for (const auto& [id, entry] : state_->services()) {
    if (entry.service.service() == query.service_name())
      *answer.add_instances() = state_->health_of(entry.service);
  }
  return answer;
}

caf::result<m::Stats> local_registry_state::on_stats(const m::AgentSelfQuery& query) {
  if (auto allowed = authorize(node_.access, query.context(), resource::agent,
                               settings_.node.node(), access::read);
      !allowed)
    return to_caf(allowed.error());
  return count_definitions(*state_);
}

void local_registry_state::on_cancel(const m::CancelQuery& cancel) {
  std::erase_if(waiters_, [&](hash_waiter& waiter) {
    const bool is_meant = cancel.ticket() != 0 && waiter.context.ticket() == cancel.ticket();
    if (is_meant)
      waiter.promise.deliver(to_caf(cancelled()));
    return is_meant;
  });
}

// -- from probers and from its own timer ----------------------------------------

void local_registry_state::on_check_update(const m::CheckUpdate& update) {
  const auto* check = state_->find_check(update.check_id());
  const auto found = probers_.find(update.check_id());
  if (check == nullptr || found == probers_.end())
    return;
  // A prober that was replaced may have sent its last words before it ended.
  if (self_->current_sender() != caf::actor_cast<caf::strong_actor_ptr>(found->second.handle))
    return;
  if (check->shown.type() == "ttl") {
    // Reports were applied when they came; what is left to say is that no report came for a whole
    // TTL. Anything else is an echo, and older than what is known here.
    const std::chrono::nanoseconds ttl{check->definition.ttl()};
    if (update.status() != "critical" || now() - found->second.reported < ttl)
      return;
  }
  take_result(*check, update.status(), update.output());
}

void local_registry_state::take_result(const local_state::check_entry& check,
                                       const std::string& status, const std::string& output) {
  const auto& id = check.shown.check_id();
  // A check is critical until it has run: its first result is said, too.
  const bool is_first = status == "critical" && check.shown.output().empty();
  const bool was_awaited = startup_.note_result(id);
  const bool is_turned = is_first || was_awaited || check.status() != status;
  if (!state_->update_check(id, status, output, now()) && !was_awaited)
    return;
  if (is_turned && check.sets_tags())
    log::info("agent: Tag check is now {}: check={}", status, id);
  else if (is_turned && status == "passing")
    log::info("agent: Check is now passing: check={}", id);
  else if (is_turned)
    log::warn("agent: Check is now {}: check={}", status, id);
  tell_aliases(check.shown.service_id());
  if (check.sets_tags())
    answer_waiters();
  changed();
}

void local_registry_state::on_tick(const m::RegistryNotice& tick) {
  on_acl_change(tick);
  ports_->note_sidecar_problems(*state_, tick);
  if (tick.listeners_opened())
    start_held_probers();
  if (state_->tick(now()))
    core_->on_local_change();
  files_.retry_unsaved_ports();
  reap();
  end_startup_if_due();
  answer_waiters();
  answer_change_waiters();
  turn();
}

// -- time ------------------------------------------------------------------------

void local_registry_state::reap() {
  const auto services = reaper_->take_due(*state_, now());
  for (const auto& id : services)
    drop_service(id);
  if (!services.empty())
    core_->on_local_change();
}

bool local_registry_state::answer_if_due(hash_waiter& waiter) {
  const auto who = find_caller(waiter.context);
  if (!who) {
    waiter.promise.deliver(to_caf(who.error()));
    return true;
  }
  const auto* service = state_->find_service(waiter.service_id);
  if (service == nullptr) {
    waiter.promise.deliver(to_caf({errc::not_found, "unknown service ID: " + waiter.service_id}));
    return true;
  }
  if (auto allowed = authorize(**who, resource::service, service->service(), access::read);
      !allowed) {
    waiter.promise.deliver(to_caf(allowed.error()));
    return true;
  }
  const std::chrono::nanoseconds valid_for{(*who)->expires_at_ns - node_.unix_now_ns()};
  waiter.token_expires = valid_for.count() > 0 ? now() + valid_for : time_point::max();
  m::LocalService answer;
  *answer.mutable_service() = state_->agent_service(*service);
  answer.mutable_service()->set_content_hash(content_hash(answer.service()));
  if (answer.service().content_hash() == waiter.hash && now() < waiter.deadline)
    return false;
  waiter.promise.deliver(std::move(answer));
  return true;
}

void local_registry_state::answer_waiters() {
  std::erase_if(waiters_, [this](hash_waiter& waiter) {
    bool is_answered = true;
    if (!completes(fault_area::read, "LocalServiceQuery",
                   [&] { is_answered = answer_if_due(waiter); }))
      waiter.promise.deliver(to_caf(internal_error()));
    return is_answered;
  });
}

local_registry_state::time_point local_registry_state::next_deadline() const {
  auto next = std::min({core_->next_deadline(), state_->next_deadline(), central_.next_deadline(),
                        reaper_->next_deadline(), startup_.next_deadline()});
  for (const auto& waiter : waiters_)
    next = std::min({next, waiter.deadline, waiter.token_expires});
  for (const auto& waiter : change_waiters_)
    next = std::min(next, waiter.deadline);
  return next;
}

void local_registry_state::schedule_tick() {
  tick_.fire_by(next_deadline());
}

local_registry_actor start_local_registry(const node_context& node,
                                          local_registry_settings settings) {
  const bool own_thread = settings.own_thread;
  return node.own(own_thread
                      ? spawn_state<local_registry_state, caf::detached>(node, std::move(settings))
                      : spawn_state<local_registry_state>(node, std::move(settings)));
}

}  // namespace troupe::actors
