#include "gateway/cli/kv_change/change_run.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "gateway/cli/kv_change/diff_text.hpp"
#include "gateway/cli/kv_change/kv_scope.hpp"
#include "gateway/cli/output_format.hpp"
#include "messages/error_reason.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/kv/kv_change.hpp"

namespace troupe::gateway::cli {

using messages::KvApply;
using messages::KvPlan;

namespace {

// After any other failure, the write may have been committed.
bool is_refused_write(const messages::failure& why) {
  using messages::error_reason;
  return (why.http_status >= 400 && why.http_status < 500) || why.http_status == 501 ||
         why.reason == error_reason::disk_full || why.reason == error_reason::overloaded;
}

// An unset variable in -prefix=$APP/ names the top level. The plan's digest makes the result hold
// for the write. A check in the state machine would make servers of two versions diverge.
messages::result<void> check_deleted_folders(const KvApply& change, const KvPlan& plan) {
  if (messages::is_rollback(change) || change.force() || !change.scope().name().empty())
    return {};
  std::set<std::string> folders;
  const auto folder_of = [](const std::string& key) {
    const auto slash = key.find('/');
    return slash == std::string::npos ? std::string() : printable_key(key.substr(0, slash + 1));
  };
  for (const auto& each : plan.differences())
    folders.insert(folder_of(each.key()));
  for (const auto& each : change.entries()) {
    if (!each.is_deleted())
      folders.erase(folder_of(each.key()));
  }
  folders.erase("");
  if (folders.empty())
    return {};
  return messages::failure{
      messages::errc::conflict,
      fmt::format("-prefix is the top level, so {} would delete these folders, in which the "
                  "input has no key: {}",
                  change.prune() ? "-prune" : "this change", fmt::join(folders, ", ")),
      messages::reasons::would_empty_prefix};
}

using grouped_keys = std::map<std::string, std::vector<std::string>>;

}  // namespace

messages::result<KvPlan> send_change(const api_client& client, const KvApply& change,
                                     bool is_dry_run) {
  auto query = scope_query(change.scope());
  if (change.rollback_to() != 0)
    query.emplace_back("to", std::to_string(change.rollback_to()));
  if (change.undo_of() != 0)
    query.emplace_back("change", std::to_string(change.undo_of()));
  if (is_dry_run)
    query.emplace_back("dry-run", "");
  auto response = client.expect<KvPlan>(
      "PUT", messages::is_rollback(change) ? "/v1/kv-history/rollback" : "/v1/kv-apply", query,
      messages::to_json(change));
  if (!response)
    return response.error();
  return std::move(response->value);
}

messages::KvWantedEntry entry_for(const std::string& key, const messages::KvValue* value) {
  messages::KvWantedEntry entry;
  entry.set_key(key);
  entry.set_is_deleted(value == nullptr);
  if (value != nullptr) {
    entry.set_value(value->value());
    entry.set_flags(value->flags());
    entry.set_expires_at(value->expires_at());
  }
  return entry;
}

change_run::change_run(command_context& ctx) : ctx_(&ctx) {
  ctx.flags.add("dry-run", &is_dry_run_, "Print the diff and its digest, and change nothing.")
      .add("exit-code", &signals_differences_, "With -dry-run: exit with 2 if anything differs.")
      .add("digest", &digest_, "Write only what the dry run with this digest has shown.")
      .add("message", &message_, "Why the change is made, for its history.")
      .add("force", &force_, "Override the refusals whose error names -force.")
      .add("hide-values", &hides_values_, "Print only the names of the keys, and no digest.");
  ctx.add_format_flag();
}

std::string change_run::flag_error() const {
  if (signals_differences_ && !is_dry_run_)
    return "-exit-code needs -dry-run";
  return digest_ && digest_->empty() ? "-digest is empty" : "";
}

messages::result<void> change_run::prepare(KvApply& change) {
  change.set_message(message_);
  change.set_force(force_);
  const auto valid = messages::validate_kv_apply(change);
  auto planned = valid ? send_change(ctx_->client, change, true) : valid.error();
  if (auto safe = planned ? check_deleted_folders(change, *planned) : planned.error(); !safe)
    return safe;
  plan_ = *std::move(planned);
  change.set_digest(plan_.digest());
  // A job that is run again finds its reviewed change already written.
  if (!digest_ || *digest_ == plan_.digest() || plan_.differences().empty())
    return {};
  return messages::failure{messages::errc::conflict,
                           "-digest does not match: the input or the keys have changed since that "
                           "dry run. Review a new one"};
}

change_outcome change_run::write(const KvApply& change) {
  say(diff_text(plan_.differences(), hides_values_));
  warn(change);
  if (is_dry_run_ && !hides_values_ && !ctx_->is_json())
    ctx_->err(fmt::format("To write exactly this, give -digest={}\n", plan_.digest()));
  if (plan_.differences().empty()) {
    say("No changes.\n");
    return change_outcomes::unchanged;
  }
  if (is_dry_run_) {
    say("Dry run, nothing was written: " + diff_summary(plan_.differences()) + "\n");
    return change_outcomes::planned;
  }
  auto written = send_change(ctx_->client, change, false);
  if (!written && is_refused_write(written.error()))
    return refuse(written.error());
  if (!written) {
    failed_kv_request(*ctx_, "Error! All of the change was written, or none", written.error());
    ctx_->err("Run the command again to find out, and to finish it.\n");
    return change_outcomes::unknown;
  }
  plan_ = *std::move(written);
  say(fmt::format("Success! Changed at index {}: {}\n", plan_.index(),
                  diff_summary(plan_.differences())));
  return change_outcomes::applied;
}

// Only the keys that this run has changed, if any: other writers may own the rest.
change_outcome change_run::confirm(const KvApply& change) const {
  KvApply again;
  *again.mutable_scope() = change.scope();
  if (plan_.differences().empty())
    *again.mutable_entries() = change.entries();
  for (const auto& each : plan_.differences())
    *again.add_entries() = entry_for(each.key(), each.has_after() ? &each.after() : nullptr);
  const auto left = send_change(ctx_->client, again, true);
  if (!left) {
    failed_request(*ctx_, "Error! Cannot tell whether the keys still match the input",
                   left.error());
    return change_outcomes::unknown;
  }
  std::vector<std::string> keys;
  for (const auto& each : left->differences())
    keys.push_back(each.key());
  if (keys.empty())
    return change_outcomes::healthy;
  ctx_->err(fmt::format("Error! During the watch, another writer has changed {}.\n",
                        some_keys(keys, keys.size())));
  return change_outcomes::overwritten;
}

change_outcome change_run::refuse(const messages::failure& why) const {
  failed_kv_request(*ctx_, "Error! Nothing was written", why);
  return change_outcomes::refused;
}

int change_run::report(change_outcome outcome) const {
  if (ctx_->is_json() && !outcome.name.empty()) {
    auto shown = plan_;
    shown.clear_can_record_watch();
    if (hides_values_) {
      hide_values(*shown.mutable_differences());
      shown.clear_digest();  // it would confirm a guess
    }
    auto json = boost::json::parse(messages::to_json(shown));
    json.as_object()["Outcome"] = std::string(outcome.name);
    show_json(json, *ctx_);
  }
  return signals_differences_ && outcome == change_outcomes::planned ? 2 : outcome.code;
}

void change_run::say(const std::string& text) const {
  if (!ctx_->is_json())
    ctx_->out(text);
}

void change_run::warn(const KvApply& change) const {
  grouped_keys skipped;
  for (const auto& each : plan_.skipped())
    skipped[each.reason()].push_back(each.key());
  for (const auto& [reason, keys] : skipped)
    ctx_->err(fmt::format("Warning: left alone, because {}: {}\n", messages::kv_skip_text(reason),
                          some_keys(keys, keys.size())));
  grouped_keys replicas;
  bool deletes = false;
  for (const auto& each : plan_.differences()) {
    deletes = deletes || !each.has_after();
    if (each.has_after() ? !each.replica_of().empty() && each.after().origin().empty()
                         : !each.before().origin().empty())
      replicas[each.replica_of()].push_back(each.key());
  }
  for (const auto& [source, keys] : replicas)
    ctx_->err(fmt::format(
        "Warning: replicated from {0}: {1}. A key that is written here stops following {0}, and a "
        "deleted one comes back. To change the source, give -datacenter={0}.\n",
        printable_key(source), some_keys(keys, keys.size())));
  if (!plan_.differences().empty() && !plan_.tracked())
    ctx_->err(fmt::format(
        "Warning: {} is not tracked, so this change has no history{}. See `{} kv "
        "track`.\n",
        scope_text(change.scope()),
        deletes ? ", and the keys that it deletes cannot be restored" : "", ctx_->program));
}

}  // namespace troupe::gateway::cli
