// kv apply and kv rollback.
#include <algorithm>
#include <chrono>
#include <optional>
#include <set>

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "gateway/cli/kv_change/diff_text.hpp"
#include "gateway/cli/kv_change/health_watch.hpp"
#include "gateway/cli/kv_change/kv_scope.hpp"
#include "gateway/cli/kv_change/wanted_keys.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/http/kv/kv_key.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/kv/kv_change.hpp"

namespace troupe::gateway::cli {

namespace {

using messages::KvApply;
using messages::KvPlan;

constexpr int exit_rolled_back = 2;
constexpr int exit_needs_a_look = 3;

messages::result<KvPlan> send_change(const api_client& client, const KvApply& change,
                                     bool is_dry_run) {
  auto query = scope_query(change.scope());
  if (change.rollback_to() != 0)
    query.emplace_back("to", std::to_string(change.rollback_to()));
  if (is_dry_run)
    query.emplace_back("dry-run", "");
  auto response = client.expect<KvPlan>(
      "PUT", change.rollback_to() == 0 ? "/v1/kv-apply" : "/v1/kv-history/rollback", query,
      messages::to_json(change));
  if (!response)
    return response.error();
  return std::move(response->value);
}

// After any other failure, the write may have been committed.
bool is_refused_write(const messages::failure& why) {
  using messages::error_reason;
  return (why.http_status >= 400 && why.http_status < 500) || why.http_status == 501 ||
         why.reason == error_reason::disk_full || why.reason == error_reason::overloaded;
}

// An unset variable in -prefix=$APP/ names the top level. The plan's digest makes the result hold
// for the write. A check in the state machine would make servers of two versions diverge.
messages::result<void> check_pruned_folders(const KvApply& change, const KvPlan& plan) {
  if (!change.prune() || change.force() || !change.scope().name().empty())
    return {};
  std::set<std::string> folders;
  const auto folder_of = [](const std::string& key) {
    const auto slash = key.find('/');
    return slash == std::string::npos ? std::string() : printable_key(key.substr(0, slash + 1));
  };
  for (const auto& each : plan.differences())
    folders.insert(folder_of(each.key()));
  for (const auto& each : change.entries())
    folders.erase(folder_of(each.key()));
  folders.erase("");
  if (folders.empty())
    return {};
  return messages::failure{
      messages::errc::conflict,
      fmt::format("-prefix is the top level, so -prune would delete these folders, in which the "
                  "input has no key: {}",
                  fmt::join(folders, ", ")),
      messages::reasons::would_empty_prefix};
}

// The flags and steps that both commands have.
class change_run {
 public:
  explicit change_run(command_context& ctx) : ctx_(ctx) {
    ctx.flags.add("dry-run", &is_dry_run_, "Print the diff, and change nothing.")
        .add("message", &message_, "Why the change is made, for its history.")
        .add("force", &force_,
             "Go on even if the input is empty, or every key under the prefix would be deleted.")
        .add("hide-values", &hides_values_, "Print only the names of the keys.");
    ctx.add_format_flag();
  }

  bool is_forced() const { return force_; }
  // Has an index once something was written.
  const KvPlan& plan() const { return plan_; }

  int run(KvApply change) {
    change.set_message(message_);
    change.set_force(force_);
    const auto valid = messages::validate_kv_apply(change);
    auto planned = valid ? send_change(ctx_.client, change, true) : valid.error();
    if (const auto safe = planned ? check_pruned_folders(change, *planned) : planned.error(); !safe)
      return failed_kv_request(ctx_, "Error! Nothing was written", safe.error());
    plan_ = *std::move(planned);
    say(diff_text(plan_.differences(), hides_values_));
    if (!plan_.differences().empty() && !plan_.tracked())
      ctx_.err(fmt::format(
          "Warning: {} is not tracked, so this change has no history. See `{} kv track`.\n",
          scope_text(change.scope()), ctx_.program));
    if (plan_.differences().empty() || is_dry_run_)
      return report(plan_.differences().empty()
                        ? "No changes."
                        : "Dry run, nothing was written: " + diff_summary(plan_.differences()));
    change.set_digest(plan_.digest());
    auto written = send_change(ctx_.client, change, false);
    if (!written && is_refused_write(written.error()))
      return failed_kv_request(ctx_, "Error! Nothing was written", written.error());
    if (!written) {
      failed_kv_request(ctx_, "Error! All of the change was written, or none", written.error());
      ctx_.err("Run the command again to find out, and to finish it.\n");
      return exit_needs_a_look;
    }
    plan_ = *std::move(written);
    return report(fmt::format("Success! Changed at index {}: {}", plan_.index(),
                              diff_summary(plan_.differences())));
  }

  // With -format=json, standard output has only the plan.
  void say(const std::string& text) const {
    if (!ctx_.is_json())
      ctx_.out(text);
  }

 private:
  int report(const std::string& line) const {
    say(line + "\n");
    if (!ctx_.is_json())
      return 0;
    auto shown = plan_;
    if (hides_values_) {
      hide_values(*shown.mutable_differences());
      shown.clear_digest();  // it would confirm a guess
    }
    show_json(std::string_view(messages::to_json(shown)), ctx_);
    return 0;
  }

  command_context& ctx_;
  bool is_dry_run_ = false;
  bool force_ = false;
  bool hides_values_ = false;
  std::string message_;
  KvPlan plan_;
};

// Only the keys of that change, so it needs no history, and spares other writers' keys.
messages::result<KvPlan> undo_change(const api_client& client, const messages::KvScope& scope,
                                     const KvPlan& done, const std::string& message) {
  KvApply undo;
  *undo.mutable_scope() = scope;
  undo.set_message(message);
  for (const auto& each : done.differences()) {
    auto& entry = *undo.add_entries();
    entry.set_key(each.key());
    entry.set_is_deleted(!each.has_before());
    entry.set_value(each.before().value());
    entry.set_flags(each.before().flags());
    entry.set_expires_at(each.before().expires_at());
  }
  auto plan = send_change(client, undo, true);
  if (!plan)
    return plan;
  // Both lists are sorted, and this one has no other keys.
  auto own = done.differences().begin();
  for (const auto& each : plan->differences()) {
    own = std::find_if(own, done.differences().end(),
                       [&](const auto& one) { return one.key() == each.key(); });
    if (own == done.differences().end() ||
        each.modify_index() != (own->has_after() ? done.index() : 0))
      return messages::failure{messages::errc::conflict, "another writer has changed " +
                                                             printable_key(each.key()) + " since"};
  }
  undo.set_digest(plan->digest());
  return send_change(client, undo, false);
}

// What -watch-service does before and after the write.
class change_guard {
 public:
  explicit change_guard(command_context& ctx) : ctx_(ctx) {
    ctx.flags
        .add("watch-service", &service_,
             "Undo the change if this service loses healthy instances, whose checks all pass.")
        .add("for", &time_, "With -watch-service: how long to watch. Default: 2m.")
        .add("tolerate", &tolerated_,
             "With -watch-service: how many instances may be unhealthy at once, as in a rolling "
             "restart.");
  }

  // Empty: they are valid.
  std::string flag_error() const {
    if (!service_)
      return time_ || tolerated_ != 0 ? "-for and -tolerate need -watch-service" : "";
    if (service_->empty())
      return "-watch-service needs a name";
    return time_ && time_->count() <= 0 ? "-for must be positive" : "";
  }

  messages::result<void> prepare() {
    if (!service_)
      return {};
    const auto count = count_healthy(ctx_.client, *service_);
    if (!count)
      return count.error();
    baseline_ = count->instances;
    if (baseline_ > tolerated_)
      return {};
    return messages::failure{
        messages::errc::failed,
        fmt::format("{} has {} healthy instances that this token can see, so no loss could be "
                    "noticed. Check the name and -tolerate, or apply without -watch-service",
                    *service_, baseline_)};
  }

  int watch(const messages::KvScope& scope, const change_run& change) const {
    const auto& done = change.plan();
    if (!service_ || done.index() == 0)
      return 0;
    const auto time = time_.value_or(std::chrono::minutes{2});
    change.say(
        fmt::format("Watching {} for {}. Healthy instances: {}. An interrupt keeps the change.\n",
                    *service_, messages::to_go_duration(time), baseline_));
    const auto count = watch_healthy(ctx_.client, *service_, baseline_ - tolerated_, time);
    if (!count) {
      failed_request(ctx_, "Error! Cannot tell whether " + *service_ + " is healthy",
                     count.error());
      ctx_.err(fmt::format("The change at index {} stays.\n", done.index()));
      return exit_needs_a_look;
    }
    if (count->instances >= baseline_ - tolerated_) {
      change.say(fmt::format("{} has stayed healthy.\n", *service_));
      return 0;
    }
    const auto loss = fmt::format("the healthy instances of {} fell from {} to {}", *service_,
                                  baseline_, count->instances);
    const auto undone =
        undo_change(ctx_.client, scope, done, fmt::format("Undo {}: {}", done.index(), loss));
    if (!undone) {
      failed_request(ctx_,
                     fmt::format("Error! After the change, {}, but undoing it has failed", loss),
                     undone.error());
      ctx_.err(
          fmt::format("Check whether the change at index {} is still in effect.\n", done.index()));
      return exit_needs_a_look;
    }
    ctx_.err(fmt::format("Error! After the change, {}. {}.\n", loss,
                         undone->index() == 0
                             ? "Another writer has rolled it back"
                             : fmt::format("It was rolled back at index {}", undone->index())));
    return exit_rolled_back;
  }

 private:
  command_context& ctx_;
  std::optional<std::string> service_;
  std::optional<std::chrono::nanoseconds> time_;
  std::uint64_t tolerated_ = 0;
  std::size_t baseline_ = 0;
};

int kv_apply(command_context& ctx) {
  std::string prefix;
  std::optional<std::string> exported_from;
  bool prunes = false;
  ctx.flags.add("prefix", &prefix, "Prefix of the keys, or / for the top level. Required.")
      .add("prune", &prunes,
           "Delete the keys under the prefix that the input lacks. With -prefix=/, deleting a "
           "whole top-level prefix needs -force.")
      .add("from-prefix", &exported_from,
           "For an export of another prefix: that prefix, which -prefix replaces.");
  change_run run(ctx);
  change_guard guard(ctx);
  if (const auto done = ctx.parse())
    return *done;
  ctx.client.never_stale();
  if (prefix.empty())
    return wrong_usage(ctx, "give -prefix");
  if (const auto why = guard.flag_error(); !why.empty())
    return wrong_usage(ctx, why);
  KvApply change;
  const auto scope = *change.mutable_scope() = folder_scope(prefix);
  if (clean_key(scope.name()) != scope.name())
    return wrong_usage(ctx, "-prefix has an empty part, . or ..");
  change.set_prune(prunes);
  if (exported_from)
    exported_from = folder_scope(*exported_from).name();
  const auto& word = ctx.flags.rest().front();
  // As `kv import` names a file.
  const auto path = word.starts_with('@') ? word.substr(1) : word;
  auto ready = read_wanted_keys(path, exported_from, ctx, change);
  // It may be a truncated file. With -prune, the servers decide.
  if (ready && change.entries().empty() && !prunes && !run.is_forced())
    ready =
        messages::failure{messages::errc::bad_request, "the input has no key; -force accepts that"};
  ready = ready ? guard.prepare() : ready;
  if (!ready)
    return failed_request(ctx, "Error! Nothing was written", ready.error());
  const auto code = run.run(std::move(change));
  return code == 0 ? guard.watch(scope, run) : code;
}

int kv_rollback(command_context& ctx) {
  std::uint64_t index = 0;
  ctx.flags.add("to", &index, "The index whose state to restore. Required.");
  change_run run(ctx);
  if (const auto done = ctx.parse())
    return *done;
  ctx.client.never_stale();
  auto scope = scope_argument(ctx);
  if (!scope || index == 0)
    return wrong_usage(ctx,
                       scope ? "give -to with an index from `kv history`" : scope.error().detail);
  if (is_unknown_name(ctx.client, *scope))
    return wrong_usage(ctx, scope_text(*scope) + " has no key and no history: check the name");
  KvApply change;
  *change.mutable_scope() = *std::move(scope);
  change.set_rollback_to(index);
  return run.run(std::move(change));
}

}  // namespace

std::vector<command> kv_change_commands() {
  return {
      {"kv apply", "Bring a prefix to the state of a file, in one change",
       syntax::strict("[options] -prefix=PREFIX INPUT"),
       "Prints how INPUT differs from the keys under the prefix, and then writes all differences "
       "atomically. INPUT is nested YAML or JSON, the output of `$0 kv export`, a directory with a "
       "file for each key, or - for standard input. Nesting becomes /, and values stay as "
       "typed.\n\nExits with 1 if nothing was written because of an error, with 2 if "
       "-watch-service has rolled the change back, and with 3 if the outcome or the service's "
       "health is unknown.",
       "$0 kv apply -prefix=app/ -prune -message='Raise the limit' app.yaml\n$0 kv apply "
       "-prefix=app/ -watch-service=web -for=2m app.yaml",
       kv_apply},
      {"kv rollback", "Restore a key or prefix as it was at an index",
       syntax::strict("[options] -to=INDEX KEY_OR_PREFIX"),
       "Prints the differences, and then makes one new change that restores the state right after "
       "INDEX. To undo a change, give the index of the one before it. A prefix has a final slash, "
       "and must be tracked or inside a tracked one.\n\nExits with 1 if nothing was written "
       "because of an error, and with 3 if the outcome is unknown.",
       "$0 kv rollback -to=407 app/\n$0 kv rollback -to=407 -dry-run app/limit", kv_rollback},
  };
}

}  // namespace troupe::gateway::cli
