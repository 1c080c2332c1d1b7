#include "gateway/cli/kv_change/change_guard.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "gateway/cli/attention.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/kv_change/diff_text.hpp"
#include "gateway/cli/kv_change/health_watch.hpp"
#include "gateway/cli/kv_change/kv_scope.hpp"
#include "messages/error_reason.hpp"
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
    auto& entry = *undo.add_entries() =
        entry_for(each.key(), each.has_before() ? &each.before() : nullptr);
    if (undo.has_watch())  // else the servers may be too old for it
      entry.set_origin(each.before().origin());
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

std::string loss_text(const service_watch& failed) {
  const auto& goal = failed.goal();
  if (failed.has_enough())
    return fmt::format("most instances of {} fail: {} of {}", goal.name(), failed.failing(),
                       failed.failing() + failed.healthy());
  if (goal.is_recovering())
    return fmt::format("{} has not recovered: it has {} of {} healthy instances", goal.name(),
                       failed.healthy(), goal.expected());
  return fmt::format("the healthy instances of {} fell from {} to {}", goal.name(), goal.expected(),
                     failed.healthy());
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
  if (names_.empty())
    return {};
  if (run_->is_dry_run()) {
    warn_of_services();
    return {};
  }
  std::set<std::string> all(names_.begin(), names_.end());
  for (int i = 0; is_pending && i < recorded_->services_size(); ++i)
    all.insert(recorded_->services(i).name());
  if (all.contains(""))
    return cannot_watch(fmt::format(
        "the watch of the change at index {} has not passed, and this token lacks service:read on "
        "one of its services. Use another token, or end that watch with `{} kv accept {}`",
        recorded_->index(), ctx_->program, scope_text(scope_)));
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
  for (const auto& each : services_)
    *watch.add_services() = each.goal();
  return messages::validate_kv_apply(change);
}

// A reviewer's token need not read services.
void change_guard::warn_of_services() {
  for (const auto& name : names_) {
    if (const auto added = add_service(name);
        !added && !messages::means_denial(added.error().reason))
      ctx_->err(fmt::format("Warning: the watch would be refused: {}\n", added.error().detail));
  }
  services_.clear();
}

// Instances that an undone change has ended may still return, and then count. Those that stay away
// for as long as its watch were scaled in.
messages::result<service_health> change_guard::settled_health(const std::string& name,
                                                              const watch_start& start) const {
  auto health = read_health(ctx_->client, name);
  const auto may_return = [&] {
    return health && health->healthy > 0 &&
           health->healthy + health->failing + tolerated_ < start.recorded->expected();
  };
  if (!start.follows_undo || start.recorded == nullptr || run_->is_dry_run() || !may_return())
    return health;
  const std::chrono::nanoseconds time(recorded_->duration());
  run_->say(
      fmt::format("Waiting up to {} for {} to have the {} instances of before the last undo.\n",
                  messages::to_go_duration(time), name, start.recorded->expected()));
  for (const auto end = attention::clock::now() + time;
       may_return() && attention::clock::now() < end;) {
    pause_for(std::chrono::milliseconds{500});
    health = read_health(ctx_->client, name);
  }
  return health;
}

messages::result<void> change_guard::add_service(const std::string& name) {
  watch_start start{.resumes = resumes(),
                    .follows_undo = recorded_ && recorded_->is_undone(),
                    .lacks_baseline = !can_record_ && !has_differences_,
                    .tolerated = tolerated_};
  for (int i = 0; recorded_ && i < recorded_->services_size(); ++i) {
    if (recorded_->services(i).name() == name)
      start.recorded = &recorded_->services(i);
  }
  const auto health = settled_health(name, start);
  if (!health)
    return health.error();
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
    if (std::ranges::count(names_, goal.name()) == 0)
      text += fmt::format("The watch of the change at index {} has not passed, and had {} too.\n",
                          recorded_->index(), goal.name());
    text += fmt::format(
        "Watching {} for {}. Healthy instances: {}{}. An interrupt keeps the change.\n",
        goal.name(), messages::to_go_duration(duration()), each.healthy(),
        each.healthy() < goal.expected() ? fmt::format(", of {} expected", goal.expected()) : "");
  }
  run_->say(text);
}

change_outcome change_guard::pass() const {
  for (const auto& each : services_) {
    const auto& name = each.goal().name();
    run_->say(fmt::format("{} has {}.\n", name,
                          each.goal().is_recovering() ? "recovered" : "stayed healthy"));
    if (each.failing() > 0)
      ctx_->err(fmt::format("Warning: {} of the {} instances of {} are failing.\n", each.failing(),
                            each.failing() + each.healthy(), name));
  }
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
  const auto loss = loss_text(failed);
  const auto index = change_index();
  if (index == 0 || !failed.calls_for_undo()) {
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
    if (undone.error().reason == messages::reasons::not_tracked)
      ctx_->err("Its old values are in no history. Apply the previous file.\n");
    else
      ctx_->err(fmt::format("Check what is in effect: the change at index {} may stay.\n", index));
    return change_outcomes::unhealthy;
  }
  ctx_->err(fmt::format("Error! After the change, {}. {}.\n", loss,
                        undone->index() == 0
                            ? "Another writer has rolled it back"
                            : fmt::format("It was rolled back at index {}", undone->index())));
  if (failed.goal().is_recovering() && can_record_)
    ctx_->err(fmt::format(
        "If these failures have another cause, give -tolerate, or first run `{} kv accept {}`.\n",
        ctx_->program, scope_text(scope_)));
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
