// The way into the catalog: anti-entropy.
#include <algorithm>
#include <utility>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/rpc/freshness.hpp"
#include "actors/rpc/results/checks_digest.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/error_reason.hpp"

namespace troupe::actors {

namespace {

using m::errc;

// Commands of one round under way at once: enough to hide the round trip, few enough that a node
// with a thousand services does not crowd out the others.
constexpr std::size_t commands_under_way_max = 32;

// How long the answer to a registration waits for the catalog to have it.
constexpr std::chrono::seconds change_answer_max{3};

constexpr std::string_view anti_entropy_task = "Anti-entropy";
constexpr auto longest_sync_pause = 2 * m::limits::anti_entropy_retry_max;  // with the jitter

bool reached_no_leader(errc code) {
  return code == errc::no_leader || code == errc::not_sent;
}

// When the leader registered the node; 0 if it has not. A watch can miss the node's removal, but
// this index differs afterwards.
std::uint64_t join_index_of(const m::HealthChecks& catalog) {
  for (const auto& check : catalog.checks()) {
    if (check.check_id() == m::serf_health_id)
      return check.create_index();
  }
  return 0;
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
  const std::uint64_t round = rounds_ + 1;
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
  const std::uint64_t ended = sending_now_ ? rounds_ - 1 : rounds_;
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
      ((!has_read_catalog_ && startup_.awaits_results()) || needs_.is_leaving()))
    core_->on_sent(send_outcome::failed, now());
  else if (duties.send_changes)
    send_changes();
  if (duties.watch_catalog)
    watch_catalog();
  schedule_tick();
}

// The checks first: what changes between the two is news to the watch, which begins there.
void local_registry_state::read_catalog() {
  health_read_at_ = 0;  // an index may go back, and this read is newer than all before it
  auto query = as_this_node<m::NodeChecksQuery>();
  query.set_node(settings_.node.node());
  self_->request(needs_.router, timeout_after_hold(catalog_margin), std::move(query))
      .then([this](const m::HealthChecks& checks) { read_catalog_services(checks); },
            [this](const caf::error& why) { catalog_unread(why); });
}

void local_registry_state::read_catalog_services(m::HealthChecks checks) {
  auto query = as_this_node<m::NodeServicesQuery>();
  query.set_node(settings_.node.node());
  self_->request(needs_.router, timeout_after_hold(catalog_margin), std::move(query))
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
            const bool uses_acls = state_->acls_enabled() || !own_token(*needs_.tokens).empty();
            if (uses_acls && !std::exchange(tokens_are_tested_, true))
              mark_all_unsynced(*state_);
            check_service_tokens();
            name_is_taken_ =
                !services.node().id().empty() && services.node().id() != settings_.node.id();
            note_seen(checks);
            catalog_watch_.on_response(position_of(checks.meta()));
            origin_ = origin_of(checks.meta());
            answer_waiters();  // tags may have been taken over
            if (!std::exchange(has_read_catalog_, true) || !core_->reaches_catalog())
              central_.retry_all();
            core_->on_catalog(true, needs_.cluster_nodes(), now());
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
  core_->on_catalog(false, needs_.cluster_nodes(), now());
  for (const auto& [id, check] : state_->checks()) {
    if (is_denied && check.shown.type() != "ttl")
      resend_unseen_tags(check);
  }
  // An invalid agent token must not hold up services that have tokens of their own.
  if (from_caf(why).code == errc::forbidden && !name_is_taken_ &&
      !pending_steps(*state_, settings_.node).empty())
    core_->on_local_change();
  turn();
}

state_position local_registry_state::origin_of(const m::QueryMeta& meta) {
  return {meta.cluster_id(), meta.generation(), meta.restored()};
}

void local_registry_state::note_seen(const m::HealthChecks& catalog) {
  watched_digest_ = digest_of_checks(catalog);
  seen_join_index_ = join_index_of(catalog);
  seen_checks_.clear();
  if (!state_->acls_enabled())
    return;
  for (const auto& check : catalog.checks())
    seen_checks_.insert(check.check_id());
}

// A node that goes takes all its checks with it, so they tell of that too.
void local_registry_state::watch_catalog() {
  auto query = as_this_node<m::NodeChecksQuery>();
  query.set_node(settings_.node.node());
  catalog_watch_.start(query);
  query.set_known_checks(watched_digest_);
  // The router answers in any case.
  self_->request(needs_.router, caf::infinite, std::move(query))
      .then(
          [this](const m::HealthChecks& checks) {
            catalog_watch_.on_response(position_of(checks.meta()));
            // After a failure or a restore, the services may differ too.
            const bool is_another = note_node_health(checks) || origin_of(checks.meta()) != origin_;
            const bool is_news = is_another || orders_.has_new(checks) ||
                                 join_index_of(checks) != seen_join_index_ ||
                                 !shows_checks(*state_, checks, seen_checks_);
            note_seen(checks);
            if (is_another)
              core_->compare_before_sending();
            core_->on_watched(is_news, needs_.cluster_nodes(), now());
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
  sending_ = {};
  sending_.steps = pending_steps(*state_, settings_.node);
  if (!sending_.steps.empty())
    watched_digest_.clear();  // the same rows would now mean that the write was undone
  for (auto& step : sending_.steps) {
    if (!m::owned_tags(step.command.register_().service()).empty())
      step.command.mutable_register_()->set_tag_fence(failures_.fence());
  }
  sending_.left = join_steps(sending_.steps);
  sending_.needs_second_round = needs_second_round(*state_);
  sending_.with_acls = state_->acls_enabled();
  ++rounds_;
  sending_now_ = true;
  send_next_steps();
}

void local_registry_state::send_next_steps() {
  while (!sending_.left.empty() && sending_.under_way < commands_under_way_max) {
    ++sending_.under_way;
    auto group = std::move(sending_.left.front());
    sending_.left.pop_front();
    auto untried = contexts_for(sending_.steps[group.front()]);
    propose(std::move(group), std::move(untried));
  }
  if (sending_.under_way > 0)
    return;
  sending_now_ = false;
  if (sending_.outcome == send_outcome::failed)
    write_failures_.on_failure(anti_entropy_task, sending_.why, longest_sync_pause);
  else
    write_failures_.on_success();
  rejections_.report(*state_, false);
  if (sending_.needs_second_round && sending_.outcome == send_outcome::done) {
    core_->on_local_change();
    for (auto& waiter : change_waiters_)
      waiter.round = std::max(waiter.round, rounds_ + 1);
  }
  answer_change_waiters();
  core_->on_sent(sending_.outcome, now());
  turn();
}

void local_registry_state::propose(step_group group, contexts untried) {
  m::Propose proposal;
  const auto context = untried.front();
  *proposal.mutable_context() = context;
  untried.erase(untried.begin());
  *proposal.mutable_command() = command_of(sending_.steps, group);
  self_->request(needs_.router, timeout_after_hold(catalog_margin), std::move(proposal))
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
    const auto& step = sending_.steps[group[i]];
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
      sending_.outcome = std::max(sending_.outcome, send_outcome::refused);
    }
  }
  steps_ended();
}

void local_registry_state::on_not_proposed(const caf::error& why, const step_group& group) {
  const auto failed = from_caf(why);
  // These commands mixed items that need different tokens. The next turn starts over.
  if (failed.code == errc::forbidden && !sending_.with_acls) {
    was_denied_ = true;
    return steps_ended();
  }
  const bool is_for_itself = failed.code == errc::forbidden || failed.code == errc::bad_request ||
                             failed.code == errc::too_large ||
                             failed.reason == m::error_reason::servers_not_upgraded;
  // One of them is meant, or a server of an older version does not know them together.
  if (group.size() > 1 && (is_for_itself || failed.code == errc::unknown_request)) {
    for (const auto step : group)
      sending_.left.push_back({step});
    return steps_ended();
  }
  if (failed.code == errc::forbidden) {
    on_denied(sending_.steps[group.front()], failed.detail.substr(0, failed.detail.find('\n')));
    return steps_ended();
  }
  std::string items;
  for (const auto step : group)
    items += items_of(sending_.steps[step]);
  log::warn("agent: failed to sync an update to the catalog: {}{}", text_of(why), items);
  // A node that has moved is taken for a clone until its former address has failed.
  if (reached_no_leader(failed.code) || failed.reason == m::error_reason::node_conflict)
    core_->on_no_leader();
  // What is refused for itself would only be refused again, and hold up other changes; the next
  // comparison finds the item.
  if (failed.reason == m::error_reason::quota_exceeded) {  // another instance may leave soon
    rejections_.note_rejection(sending_.steps[group.front()], failed);
    sending_.outcome = std::max(sending_.outcome, send_outcome::refused);
  } else if (is_for_itself) {
    mark_done(*state_, sending_.steps[group.front()]);
    rejections_.note_rejection(sending_.steps[group.front()], failed);
  } else {
    sending_.outcome = send_outcome::failed;
    sending_.why = failed;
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
      core_->on_denied(needs_.cluster_nodes(), now());
    } else if (name_is_taken_) {
      sending_.outcome = std::max(sending_.outcome, send_outcome::refused);
    } else if (step.marks.size() == 1) {
      // The leader registers every member, so services can go on. The next comparison tries again.
      state_->set_node_in_sync(true);
    }
  }
}

void local_registry_state::steps_ended() {
  --sending_.under_way;
  send_next_steps();
}

}  // namespace troupe::actors
