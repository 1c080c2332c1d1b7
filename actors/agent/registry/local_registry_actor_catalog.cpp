// The way into the catalog: anti-entropy.
#include <algorithm>
#include <utility>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/rpc/freshness.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/error_reason.hpp"
#include "messages/kv/quota_feature.hpp"

namespace troupe::actors {

namespace {

using m::errc;

// How long the answer to a registration waits for the catalog to have it.
constexpr std::chrono::seconds change_answer_max{3};

constexpr std::string_view anti_entropy_task = "Anti-entropy";
constexpr auto longest_sync_pause = 2 * m::limits::anti_entropy_retry_max;  // with the jitter

bool reached_no_leader(errc code) {
  return code == errc::no_leader || code == errc::not_sent;
}

void mark_all_unsynced(local_state& state) {
  state.set_node_in_sync(false);
  for (const auto& [id, entry] : state.services())
    state.mark_service(id, false);
  for (const auto& [id, entry] : state.checks())
    state.mark_check(id, false);
}

std::string items_of(const sync_step& step) {
  std::string text;
  for (const auto& mark : step.marks) {
    if (mark.what == sync_item::service || mark.what == sync_item::removed_service)
      text += " service=" + mark.id;
    else if (mark.what != sync_item::node)
      text += " check=" + mark.id;
  }
  return text;
}

// Consul's lines.
void log_done(const sync_step& step) {
  using item = sync_mark::item;
  for (const auto& mark : step.marks) {
    if (mark.what == item::service)
      log::info("agent: Synced service: service={}", mark.id);
    else if (mark.what == item::removed_service)
      log::info("agent: Deregistered service: service={}", mark.id);
    else if (mark.what == item::check)
      log::debug("agent: Synced check: check={}", mark.id);
    else if (mark.what == item::removed_check)
      log::info("agent: Deregistered check: check={}", mark.id);
  }
}

}  // namespace

void local_registry_state::changed() {
  core_->on_local_change();
  turn();
}

caf::result<m::Done> local_registry_state::changed_by_request(std::set<std::string> services) {
  const std::uint64_t round = rounds_.next();
  changed();
  // Nobody waits while there is no way to a server: the change is kept, and sent once there is.
  if (!core_->reaches_catalog())
    return m::Done{};
  auto promise = self_->make_response_promise<m::Done>();
  std::erase_if(services, [this](const auto& id) { return !state_->is_held(id); });
  change_waiters_.push_back({round, now() + change_answer_max, promise, std::move(services)});
  answer_change_waiters();
  schedule_tick();
  return promise;
}

void local_registry_state::answer_change_waiters() {
  const std::uint64_t ended = rounds_.last_ended();
  std::erase_if(change_waiters_, [&](change_waiter& waiter) {
    if ((waiter.round > ended || !waiter.held.empty()) && now() < waiter.deadline)
      return false;
    waiter.promise.deliver(m::Done{});
    return true;
  });
}

void local_registry_state::turn() {
  if (!is_configured_)
    return;
  // A client agent may learn this from its servers at any time.
  if (state_->acls_enabled() != acls_enabled()) {
    state_->set_acls_enabled(acls_enabled());
    core_->on_tokens_changed();
    tell_aliases({});
  }
  follow_proxies();
  const auto duties = core_->take_output(now());
  if (duties.retry_denied)
    state_->retry_denied();
  if (duties.read_catalog)
    read_catalog();
  // Checks without a result would go out as critical before they could adopt the catalog's status.
  // An agent that leaves would register again what the leader has just removed.
  if (duties.send_changes &&
      ((!seen_.was_read() && startup_.awaits_results()) || settings_.is_leaving()))
    core_->on_sent(send_outcome::failed, now());
  else if (duties.send_changes)
    send_changes();
  if (duties.watch_catalog)
    watch_catalog();
  schedule_tick();
}

// The checks first: what changes between the two is news to the watch, which begins there.
void local_registry_state::read_catalog() {
  seen_.begin_read();
  auto query = as_this_node<m::NodeChecksQuery>();
  query.set_node(settings_.node.node());
  self_->request(node_.waiting_router, node_.timeout_after_hold(catalog_margin), std::move(query))
      .then([this](const m::HealthChecks& checks) { read_catalog_services(checks); },
            [this](const caf::error& why) { catalog_unread(why); });
}

void local_registry_state::read_catalog_services(m::HealthChecks checks) {
  auto query = as_this_node<m::NodeServicesQuery>();
  query.set_node(settings_.node.node());
  self_->request(node_.waiting_router, node_.timeout_after_hold(catalog_margin), std::move(query))
      .then(
          [this, checks = std::move(checks)](const m::NodeServices& services) {
            startup_.note_servers_reached(now());
            note_node_health(checks, services);
            // Else they may be for another node, which lives under this name.
            if (services.node().id() == settings_.node.id()) {
              carry_out_orders(checks);
              adopt_statuses(checks, services);
            }
            compare_with_catalog(*state_, settings_.node, services, checks);
            read_failures_.on_success();
            rejections_.report(*state_, true);
            // An insufficient token should show now, not when a check first fails.
            const bool uses_acls = state_->acls_enabled() || !own_token(*settings_.tokens).empty();
            if (uses_acls && !std::exchange(tokens_are_tested_, true))
              mark_all_unsynced(*state_);
            check_service_tokens();
            const bool is_first = !seen_.was_read();
            seen_.note_read(*state_, settings_.node.id(), checks, services);
            catalog_watch_.on_response(position_of(checks.meta()));
            answer_waiters();  // tags may have been taken over
            if (is_first || !core_->reaches_catalog())
              central_.retry_all();
            core_->on_catalog(true, node_.pool_members(), now());
            turn();
          },
          [this](const caf::error& why) { catalog_unread(why); });
}

void local_registry_state::catalog_unread(const caf::error& why) {
  log::warn("agent: failed to read the catalog for anti-entropy sync, will retry: {}",
            text_of(why));
  read_failures_.on_failure(anti_entropy_task, from_caf(why), longest_sync_pause);
  if (reached_no_leader(from_caf(why).code))
    core_->on_no_leader();
  if (!means_outage(from_caf(why)))
    startup_.note_servers_reached(now());
  const bool is_denied = from_caf(why).code == errc::forbidden &&
                         from_caf(why).reason != m::error_reason::acl_unavailable;
  if (is_denied)
    failures_.on_denial();
  else
    failures_.on_outage();
  core_->on_catalog(false, node_.pool_members(), now());
  for (const auto& [id, check] : state_->checks()) {
    if (is_denied && check.shown.type() != "ttl")
      resend_unseen_tags(check);
  }
  // An invalid agent token must not hold up services that have tokens of their own.
  if (from_caf(why).code == errc::forbidden && !seen_.name_is_taken() &&
      !pending_steps(*state_, settings_.node).empty())
    core_->on_local_change();
  turn();
}

// A node that goes takes all its checks with it, so they tell of that too.
void local_registry_state::watch_catalog() {
  auto query = as_this_node<m::NodeChecksQuery>();
  query.set_node(settings_.node.node());
  catalog_watch_.start(query);
  query.set_known_checks(seen_.digest());
  // The router answers in any case.
  self_->request(node_.waiting_router, caf::infinite, std::move(query))
      .then(
          [this](const m::HealthChecks& checks) {
            catalog_watch_.on_response(position_of(checks.meta()));
            // After a failure or a restore, the services may differ too.
            const bool is_another =
                note_node_health(checks) || !seen_.has_same_origin(checks.meta());
            const bool is_news =
                is_another || orders_.has_new(checks) || seen_.shows_change(*state_, checks);
            seen_.note_seen(*state_, checks);
            if (is_another)
              core_->compare_before_sending();
            core_->on_watched(is_news, node_.pool_members(), now());
            turn();
          },
          [this](const caf::error& why) {
            catalog_watch_.on_failure(from_caf(why), now());
            failures_.on_outage();
            core_->on_unwatched(now());
            turn();
          });
}

void local_registry_state::send_changes() {
  rounds_.begin(*state_, settings_.node, failures_.fence());
  if (!rounds_.steps().empty())
    seen_.note_write();
  send_next_steps();
}

void local_registry_state::send_next_steps() {
  while (auto group = rounds_.take_next()) {
    auto untried = contexts_for(rounds_.steps()[group->front()]);
    propose(*std::move(group), std::move(untried));
  }
  if (!rounds_.try_end())
    return;
  if (rounds_.outcome() == send_outcome::failed)
    write_failures_.on_failure(anti_entropy_task, rounds_.why_failed(), longest_sync_pause);
  else
    write_failures_.on_success();
  rejections_.report(*state_, false);
  if (rounds_.needs_another()) {
    core_->on_local_change();
    for (auto& waiter : change_waiters_)
      waiter.round = std::max(waiter.round, rounds_.next());
  }
  answer_change_waiters();
  core_->on_sent(rounds_.outcome(), now());
  turn();
}

void local_registry_state::propose(step_group group, contexts untried) {
  m::Propose proposal;
  const auto context = untried.front();
  *proposal.mutable_context() = context;
  untried.erase(untried.begin());
  *proposal.mutable_command() = command_of(rounds_.steps(), group);
  self_
      ->request(node_.waiting_router, node_.timeout_after_hold(catalog_margin), std::move(proposal))
      .then([this, group,
             context](const m::CommandResult& outcome) { on_proposed(group, outcome, context); },
            [this, group, untried](const caf::error& why) {
              if (!untried.empty() && from_caf(why).code == errc::forbidden)
                propose(group, untried);
              else
                on_not_proposed(why, group);
            });
}

void local_registry_state::on_proposed(const step_group& group, const m::CommandResult& outcome,
                                       const m::RequestContext& context) {
  for (std::size_t i = 0; i < group.size(); ++i) {
    const auto& step = rounds_.steps()[group[i]];
    const auto& refusal =
        outcome.refusals().empty() ? outcome.error() : outcome.refusals(static_cast<int>(i));
    if (refusal.empty()) {
      mark_done(*state_, step);
      log_done(step);
      rejections_.note_accepted(step);
      note_sync_context(step, context);
    } else {
      log::warn("agent: the catalog rejected an update: {}{}", refusal, items_of(step));
      rejections_.note_rejection(step, {errc::failed, refusal});
      rounds_.note_refusal();
    }
  }
  steps_ended();
}

void local_registry_state::on_not_proposed(const caf::error& why, const step_group& group) {
  const auto failed = from_caf(why);
  // These commands mixed items that need different tokens. The next turn starts over.
  if (failed.code == errc::forbidden && !rounds_.with_acls()) {
    was_denied_ = true;
    return steps_ended();
  }
  const bool is_for_itself = failed.code == errc::forbidden || failed.code == errc::bad_request ||
                             failed.code == errc::too_large ||
                             failed.reason == m::error_reason::servers_not_upgraded;
  // One of them is meant, or a server of an older version does not know them together.
  if (group.size() > 1 && (is_for_itself || failed.code == errc::unknown_request)) {
    rounds_.retry_separately(group);
    return steps_ended();
  }
  if (failed.code == errc::forbidden) {
    on_denied(rounds_.steps()[group.front()], failed.detail.substr(0, failed.detail.find('\n')));
    return steps_ended();
  }
  std::string items;
  for (const auto step : group)
    items += items_of(rounds_.steps()[step]);
  log::warn("agent: failed to sync an update to the catalog: {}{}", text_of(why), items);
  // A node that has moved is taken for a clone until its former address has failed.
  if (reached_no_leader(failed.code) || failed.reason == m::error_reason::node_conflict)
    core_->on_no_leader();
  // What is refused for itself would only be refused again, and hold up other changes; the next
  // comparison finds the item.
  if (failed.reason == m::reasons::quota_exceeded) {  // another instance may leave soon
    rejections_.note_rejection(rounds_.steps()[group.front()], failed);
    rounds_.note_refusal();
  } else if (is_for_itself) {
    mark_done(*state_, rounds_.steps()[group.front()]);
    rejections_.note_rejection(rounds_.steps()[group.front()], failed);
  } else {
    rounds_.note_failure(failed);
  }
  steps_ended();
}

void local_registry_state::on_denied(const sync_step& step, const std::string& why) {
  rejections_.note_rejection(step, {errc::forbidden, why});
  mark_failed_as_node(step);
  for (const auto& mark : step.marks) {
    report_denied(mark, why);
    if (mark.what != sync_item::node) {
      state_->deny(mark.what, mark.id, mark.version);
      core_->on_denied(node_.pool_members(), now());
    } else if (seen_.name_is_taken()) {
      rounds_.note_refusal();
    } else if (step.marks.size() == 1) {
      // The leader registers every member, so services can go on. The next comparison tries again.
      state_->set_node_in_sync(true);
    }
  }
}

void local_registry_state::steps_ended() {
  rounds_.end_request();
  send_next_steps();
}

}  // namespace troupe::actors
