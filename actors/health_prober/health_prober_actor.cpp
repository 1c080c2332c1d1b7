#include "actors/health_prober/health_prober_actor.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/send.hpp>

#include "actors/authorization/authorize.hpp"
#include "actors/health_prober/probes/exposed_probe.hpp"

namespace troupe::actors {

namespace {

using namespace std::chrono_literals;

check_options core_options(const health_prober_options& options) {
  const auto& definition = options.plan.definition;
  const bool is_ttl = options.plan.kind == check_kind::ttl;
  const bool is_alias = options.plan.kind == check_kind::alias;
  check_options core;
  core.interval = std::chrono::nanoseconds{is_ttl || is_alias ? 0 : definition.interval()};
  core.ttl = std::chrono::nanoseconds{is_ttl ? definition.ttl() : 0};
  core.success_before_passing = definition.success_before_passing();
  core.failures_before_warning = definition.failures_before_warning();
  core.failures_before_critical = definition.failures_before_critical();
  // The registry cuts what is reported before it passes it on: cut twice, the text would be another
  // than the one shown.
  core.output_bytes_max = is_ttl ? std::numeric_limits<std::size_t>::max()
                                 : static_cast<std::size_t>(definition.output_max_size());
  core.initial = options.initial;
  core.early_run = options.early_run;
  return core;
}

// What the servers would show this token of another node.
void hide_unreadable(const messages::AclRights& rights, const alias_target& target,
                     messages::CheckStates& states) {
  const auto who = caller_with(rights, rights.settings().default_allow());
  const bool reads_node = who->may.allow(resource::node, target.node, access::read);
  if (target.service_id.empty()
          ? !reads_node
          : !who->may.allow(resource::service, states.service_name(), access::read))
    states.set_target_missing(true);
  if (reads_node)
    return;
  auto& checks = *states.mutable_checks();
  checks.erase(std::remove_if(checks.begin(), checks.end(),
                              [](const auto& check) { return check.service_id().empty(); }),
               checks.end());
}

// A node's checks and its services arrive in separate responses. Between the two, a critical
// service that is being added or removed looks like one without checks, which would pass.
constexpr std::chrono::milliseconds alias_settle_time{500};

check_result alias_failure(const std::string& why) {
  return {check_status::critical, "Failure checking aliased node or service: " + why};
}

}  // namespace

health_prober::health_prober(caf::actor_config& config, const node_context& node,
                             health_prober_options options, health_prober_needs needs)
    : io_actor(config, node),
      options_(std::move(options)),
      needs_(std::move(needs)),
      random_(node.random_seed()) {}

health_prober::behavior_type health_prober::make_behavior() {
  const auto& definition = options_.plan.definition;
  core_ = std::make_unique<check_core>(core_options(options_), random_, now());
  if (options_.plan.kind == check_kind::alias) {
    asks_for_alias_ = !definition.alias_node().empty() && definition.alias_node() != node_.name;
    alias_ = {asks_for_alias_ ? definition.alias_node() : node_.name, definition.alias_service()};
    if (asks_for_alias_)
      follow_alias();
  } else if (options_.plan.kind != check_kind::ttl) {
    auto made = options_.rerouted ? make_exposed_probe(options_.plan, *options_.rerouted,
                                                       options_.exposed_address, *needs_.probes)
                                  : make_probe(options_.plan, *needs_.probes);
    if (made)
      probe_ = std::move(*made);
    else
      report({check_status::critical, made.error().detail, true});
  }
  arm();
  return {
      // From the registry.
      [this](const messages::TtlReport& told) { on_ttl_report(told); },
      [this](const messages::CheckStates& states) { on_check_states(states); },
  };
}

void health_prober::on_exit() {
  probe_.reset();  // cancels a run under way: its callback names this actor
}

void health_prober::on_ttl_report(const messages::TtlReport& told) {
  if (options_.plan.kind != check_kind::ttl)
    return;
  report({parse_check_status(told.status()).value_or(check_status::critical), told.output()});
}

void health_prober::on_check_states(const messages::CheckStates& states) {
  if (options_.plan.kind != check_kind::alias || asks_for_alias_)
    return;
  local_states_ = states;
  // The registry starts another prober when the token changes.
  if (states.has_token() && !local_rights_) {
    messages::AclRightsQuery query;
    query.mutable_context()->set_token(states.token());
    local_rights_.emplace(*this, needs_.cache, std::move(query), [this] {
      judge_local_alias();
      arm();
    });
    local_rights_->ask();
  }
  judge_local_alias();
}

// While no server answers, the token's last known permissions apply.
void health_prober::judge_local_alias() {
  auto states = local_states_;
  if (states.has_token() && local_rights_) {
    const auto* rights = local_rights_->latest();
    if (rights == nullptr) {
      if (local_rights_->failures() > 1 && !(awaits_servers_ && local_rights_->lacks_servers()))
        report(alias_failure(local_rights_->why()));
      return;
    }
    const auto& acls = rights->settings();
    if (acls.enabled() && acls.enforce() && !acls.tokenless_agents()) {
      if (!rights->known() && !states.token().empty())
        return report(alias_failure(unknown_token(true).detail));
      hide_unreadable(*rights, alias_, states);
    }
  }
  report(evaluate_alias(alias_, {states.checks(), states.target_missing()}));
}

// A service without checks comes and goes unseen by who follows checks alone.
void health_prober::follow_alias() {
  const auto about = [this]<class Query>(Query query) {
    query.set_node(alias_.node);
    query.mutable_options()->mutable_cache()->set_in_touch(true);
    *query.mutable_context() = options_.alias_readers.at(remote_views_.size());
    return query;
  };
  const auto judge = [this] {
    judge_alias();
    arm();
  };
  remote_views_.push_back({{*this, needs_.cache, about(messages::NodeChecksQuery()), judge},
                           {*this, needs_.cache, about(messages::NodeServicesQuery()), judge}});
  remote_views_.back().checks.ask();
  remote_views_.back().services.ask();
}

void health_prober::judge_alias() {
  const auto unchecked_from = std::exchange(unchecked_from_, std::nullopt);
  check_result not_found;
  for (const auto& view : remote_views_) {
    if (awaits_servers_ && (view.checks.lacks_servers() || view.services.lacks_servers()))
      return;
    const int failures = std::max(view.checks.failures(), view.services.failures());
    if (failures > 1) {
      not_found =
          alias_failure(view.checks.failures() > 0 ? view.checks.why() : view.services.why());
      continue;
    }
    const auto* checks = view.checks.latest();
    const auto* services = view.services.latest();
    // One failure may be no more than a change of leader.
    if (failures > 0 || checks == nullptr || services == nullptr)
      return;
    const bool has_checks = has_check_of(alias_, checks->checks());
    if (!has_checks && is_registered(alias_, *services)) {
      unchecked_from_ = unchecked_from.value_or(now() + alias_settle_time);
      if (*unchecked_from_ != check_core::time_point::max())
        return;
    }
    if (has_checks || unchecked_from_)
      return report(evaluate_alias(alias_, {checks->checks(), false}));
    not_found = evaluate_alias(alias_, {checks->checks(), true});
  }
  if (remote_views_.size() < options_.alias_readers.size())
    return follow_alias();
  report(std::move(not_found));
}

void health_prober::on_tick() {
  for (auto& view : remote_views_) {
    if (now() >= view.checks.due())
      view.checks.ask();
    if (now() >= view.services.due())
      view.services.ask();
  }
  if (local_rights_ && now() >= local_rights_->due())
    local_rights_->ask();
  if (unchecked_from_ && now() >= *unchecked_from_) {
    unchecked_from_ = check_core::time_point::max();
    judge_alias();
  }
  core_->tick(now());
  carry_out();
}

void health_prober::report(check_result result) {
  awaits_servers_ = false;
  core_->on_report(std::move(result), now());
  carry_out();
}

void health_prober::carry_out() {
  auto duties = core_->take_output();
  if (duties.update) {
    messages::CheckUpdate update;
    update.set_check_id(options_.check_id);
    update.set_status(std::string(to_text(duties.update->status)));
    update.set_output(std::move(duties.update->output));
    update.set_not_run(duties.update->not_run);
    send(needs_.registry, std::move(update));
  }
  if (duties.run && probe_) {
    probe_->start([this](check_result result) {
      core_->on_result(std::move(result), now());
      carry_out();
    });
  }
  arm();
}

// A tick that comes too early arms the next, so a renewal of a TTL moves no timer.
void health_prober::arm() {
  auto due = core_->next_deadline();
  for (const auto& view : remote_views_)
    due = std::min({due, view.checks.due(), view.services.due()});
  if (local_rights_)
    due = std::min(due, local_rights_->due());
  if (unchecked_from_)
    due = std::min(due, *unchecked_from_);
  // A pending tick keeps the prober in memory after its check is removed, and a TTL may be years.
  if (due != check_core::time_point::max())
    due = std::min(due, now() + std::chrono::minutes{1});
  tick_.fire_by(due);
}

health_prober_actor spawn_health_prober(const node_context& node, health_prober_options options,
                                        health_prober_needs needs) {
  return node.system->spawn<health_prober>(node, std::move(options), std::move(needs));
}

}  // namespace troupe::actors
