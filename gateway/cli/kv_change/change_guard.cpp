#include "gateway/cli/kv_change/change_guard.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "gateway/cli/kv_change/diff_text.hpp"
#include "gateway/cli/kv_change/health_watch.hpp"
#include "gateway/cli/kv_change/kv_scope.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/kv/kv_change.hpp"

namespace troupe::gateway::cli {

using messages::KvApply;
using messages::KvPlan;

namespace {

// Only the keys of that change, so it needs no history, and spares other writers' keys.
messages::result<KvPlan> restore_keys(const api_client& client, KvApply undo, const KvPlan& done) {
  for (const auto& each : done.differences()) {
    auto& entry = *undo.add_entries();
    entry.set_key(each.key());
    entry.set_is_deleted(!each.has_before());
    entry.set_value(each.before().value());
    entry.set_flags(each.before().flags());
    entry.set_expires_at(each.before().expires_at());
    if (undo.has_watch() && each.has_before())  // else the servers may be too old for it
      entry.set_origin(each.replica_of());
  }
  auto plan = send_change(client, undo, true);
  if (!plan)
    return plan;
  const auto changed_since = [](const std::string& key) {
    return messages::failure{messages::errc::conflict,
                             "another writer has changed " + printable_key(key) + " since"};
  };
  if (!plan->skipped().empty())
    return changed_since(plan->skipped(0).key());
  // Both lists are sorted, and this one has no other keys.
  auto own = done.differences().begin();
  for (const auto& each : plan->differences()) {
    own = std::find_if(own, done.differences().end(),
                       [&](const auto& one) { return one.key() == each.key(); });
    if (own == done.differences().end() ||
        each.modify_index() != (own->has_after() ? done.index() : 0))
      return changed_since(each.key());
  }
  undo.set_digest(plan->digest());
  return send_change(client, undo, false);
}

messages::failure cannot_watch(std::string why) {
  return {messages::errc::failed, std::move(why)};
}

}  // namespace

change_guard::change_guard(command_context& ctx, const change_run& run) : ctx_(&ctx), run_(&run) {
  ctx.flags
      .add("watch-service", &names_,
           "Undo the change if this service loses healthy instances in this datacenter.")
      .add("for", &time_, "With -watch-service: how long to watch. Default: 2m.")
      .add("tolerate", &tolerated_,
           "With -watch-service: how many instances of each service may be unhealthy at once, as "
           "in a rolling restart.");
}

std::string change_guard::flag_error() const {
  if (names_.empty())
    return time_ || tolerated_ != 0 ? "-for and -tolerate need -watch-service" : "";
  if (std::ranges::count(names_, "") > 0)
    return "-watch-service needs a name";
  return time_ && time_->count() <= 0 ? "-for must be positive" : "";
}

bool change_guard::resumes() const {
  return recorded_ && !recorded_->is_undone() && !has_differences_;
}

std::uint64_t change_guard::change_index() const {
  return resumes() ? recorded_->index() : run_->plan().index();
}

messages::result<void> change_guard::prepare(KvApply& change) {
  const auto& plan = run_->plan();
  scope_ = change.scope();
  recorded_ = plan.has_watch() ? std::optional(plan.watch()) : std::nullopt;
  can_record_ = plan.can_record_watch();
  has_differences_ = !plan.differences().empty();
  const bool is_pending = recorded_ && !recorded_->is_undone();
  if (is_pending && names_.empty())
    ctx_->err(fmt::format("Warning: the watch of the change at index {} has not passed.\n",
                          recorded_->index()));
  if (names_.empty() || run_->is_dry_run())
    return {};
  std::set<std::string> all(names_.begin(), names_.end());
  for (const auto& each : is_pending ? recorded_->services() : change.watch().services())
    all.insert(each.name());
  for (const auto& name : all) {
    if (auto added = add_service(name); !added)
      return added;
  }
  if (!can_record_) {
    ctx_->err(fmt::format(
        "Warning: this watch cannot be resumed. That needs key:write on {} itself, and a finalized "
        "upgrade to 0.14.0.\n",
        scope_text(scope_)));
    return {};
  }
  auto& watch = *change.mutable_watch();
  watch.set_duration(duration().count());
  watch.set_follows_undo(recorded_ && recorded_->is_undone());
  for (const auto& each : services_)
    *watch.add_services() = each.goal();
  return messages::validate_kv_apply(change);
}

messages::result<void> change_guard::add_service(const std::string& name) {
  const auto health = read_health(ctx_->client, name);
  if (!health)
    return health.error();
  watch_start start{.resumes = resumes(),
                    .lacks_baseline = !can_record_ && !has_differences_,
                    .tolerated = tolerated_};
  for (int i = 0; recorded_ && i < recorded_->services_size(); ++i) {
    if (recorded_->services(i).name() == name)
      start.recorded = &recorded_->services(i);
  }
  const auto& goal = services_.emplace_back(name, *health, start).goal();
  if (health->registered == 0 && start.recorded == nullptr && !run_->is_forced())
    return cannot_watch(fmt::format(
        "{} has 0 healthy instances, and none is registered that this token can see. Check the "
        "name, or give -force if this change will start it",
        name));
  if (health->registered > 0 && health->unchecked == health->registered)
    return cannot_watch(fmt::format(
        "{} has no health check, so no failure could be noticed. Add one, or apply without "
        "-watch-service",
        name));
  if (!goal.is_recovering() && goal.expected() <= tolerated_)
    return cannot_watch(
        fmt::format("{} has {} healthy instances, so no loss could be noticed. Lower -tolerate",
                    name, goal.expected()));
  if (health->unchecked > 0)
    ctx_->err(
        fmt::format("Warning: {} of the {} instances of {} have no check, and do not count.\n",
                    health->unchecked, health->registered, name));
  return {};
}

change_outcome change_guard::watch(change_outcome so_far) {
  if (services_.empty() || so_far.code != 0)
    return so_far;
  announce();
  const auto failed = watch_health(ctx_->client, services_, duration());
  if (failed)
    return *failed == nullptr ? pass() : fail(**failed);
  failed_request(*ctx_, "Error! Cannot tell whether the services are healthy", failed.error());
  name_next_steps();
  return change_outcomes::unknown;
}

void change_guard::announce() const {
  if (resumes())
    run_->say(fmt::format("Resuming the watch of the change at index {}.\n", change_index()));
  std::string text;
  for (const auto& each : services_) {
    const auto& goal = each.goal();
    text += fmt::format(
        "Watching {} for {}. Healthy instances: {}{}. An interrupt keeps the change.\n",
        goal.name(), messages::to_go_duration(duration()), each.healthy(),
        each.healthy() < goal.expected() ? fmt::format(", of {} expected", goal.expected()) : "");
  }
  run_->say(text);
}

change_outcome change_guard::pass() const {
  for (const auto& each : services_)
    run_->say(fmt::format("{} has {}.\n", each.goal().name(),
                          each.goal().is_recovering() ? "recovered" : "stayed healthy"));
  const auto index = has_differences_ || !recorded_ ? change_index() : recorded_->index();
  if (!can_record_ || index == 0)
    return change_outcomes::healthy;
  auto query = scope_query(scope_);
  query.emplace_back("change", std::to_string(index));
  if (const auto ended = ctx_->client.expect("PUT", "/v1/kv-apply/accept", query); !ended) {
    failed_request(*ctx_, "Warning: the watch has passed, but is still recorded", ended.error());
    ctx_->err(
        fmt::format("Remove it with `{} kv accept {}`.\n", ctx_->program, scope_text(scope_)));
  }
  return change_outcomes::healthy;
}

change_outcome change_guard::fail(const service_watch& failed) const {
  const auto& goal = failed.goal();
  const auto loss = goal.is_recovering()
                        ? fmt::format("{} has not recovered: it has {} of {} healthy instances",
                                      goal.name(), failed.healthy(), goal.expected())
                        : fmt::format("the healthy instances of {} fell from {} to {}", goal.name(),
                                      goal.expected(), failed.healthy());
  const auto index = change_index();
  const bool follows_undo =
      recorded_ && (resumes() ? recorded_->follows_undo() : recorded_->is_undone());
  if (index == 0 || !failed.calls_for_undo(follows_undo)) {
    ctx_->err(fmt::format("Error! {}{}.\n",
                          index == 0 ? "Nothing was changed, but " : "After the change, ", loss));
    name_next_steps();
    return change_outcomes::unhealthy;
  }
  const auto undone = undo(fmt::format("Undo {}: {}", index, loss));
  if (!undone) {
    failed_request(*ctx_,
                   fmt::format("Error! After the change, {}, but undoing it has failed", loss),
                   undone.error());
    ctx_->err(
        undone.error().reason == messages::reasons::not_tracked
            ? "Its old values are not kept. Apply the previous file.\n"
            : fmt::format("Check whether the change at index {} is still in effect.\n", index));
    return change_outcomes::unhealthy;
  }
  ctx_->err(fmt::format("Error! After the change, {}. {}.\n", loss,
                        undone->index() == 0
                            ? "Another writer has rolled it back"
                            : fmt::format("It was rolled back at index {}", undone->index())));
  return change_outcomes::rolled_back;
}

messages::result<KvPlan> change_guard::undo(const std::string& message) const {
  KvApply change;
  *change.mutable_scope() = scope_;
  change.set_message(message);
  if (resumes()) {
    change.set_undo_of(change_index());
    return send_change(ctx_->client, change, false);
  }
  if (can_record_) {
    change.mutable_watch()->set_is_undone(true);
    change.mutable_watch()->set_index(change_index());
  }
  return restore_keys(ctx_->client, std::move(change), run_->plan());
}

void change_guard::name_next_steps() const {
  if (change_index() != 0)
    ctx_->err(fmt::format("The change at index {} stays.\n", change_index()));
  if (can_record_ && (recorded_ || has_differences_))
    ctx_->err(fmt::format(
        "Run the command again to watch anew. If the services are as they should be, run `{} kv "
        "accept {}`.\n",
        ctx_->program, scope_text(scope_)));
}

}  // namespace troupe::gateway::cli
