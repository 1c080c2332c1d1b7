// kv apply, rollback, accept and revert.
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "gateway/cli/kv_change/change_guard.hpp"
#include "gateway/cli/kv_change/change_run.hpp"
#include "gateway/cli/kv_change/diff_text.hpp"
#include "gateway/cli/kv_change/kv_scope.hpp"
#include "gateway/cli/kv_change/replaced_keys.hpp"
#include "gateway/cli/kv_change/wanted_keys.hpp"
#include "gateway/http/kv/kv_key.hpp"

namespace troupe::gateway::cli {

namespace {

using messages::KvApply;

// The flags of `kv apply` that say what to write where.
class apply_input {
 public:
  explicit apply_input(command_context& ctx) : ctx_(&ctx) {
    ctx.flags.add("prefix", &prefix_, "Prefix of the keys, or / for the top level.")
        .add("key", &key_, "In place of -prefix: store the whole file, of any format, in this key.")
        .add("prune", &prunes_,
             "Delete the keys under the prefix that the input lacks. With -prefix=/, deleting a "
             "whole top-level prefix needs -force.")
        .add("strict", &is_strict_, "Fail if the input has something that keys cannot express.")
        .add("from-prefix", &exported_from_,
             "For an export of another prefix: that prefix, which -prefix replaces.");
  }

  // Empty: they are valid.
  std::string flag_error() const {
    if (prefix_.empty() == key_.empty())
      return "give -prefix, or -key to store the whole file in one key";
    if (!key_.empty() && (prunes_ || exported_from_))
      return "-prune and -from-prefix need -prefix";
    if (key_.ends_with('/'))
      return "-key names a folder: give -prefix, or a key without the final slash";
    const auto name = scope().name();
    if (clean_key(name) != name)
      return fmt::format("{} has an empty part, . or ..", key_.empty() ? "-prefix" : "-key");
    return "";
  }

  messages::result<void> read(bool is_forced, KvApply& change) const {
    *change.mutable_scope() = scope();
    change.set_prune(prunes_);
    const auto& word = ctx_->flags.rest().front();
    // As `kv import` names a file.
    const auto path = word.starts_with('@') ? word.substr(1) : word;
    const auto from =
        exported_from_ ? std::optional(folder_scope(*exported_from_).name()) : std::nullopt;
    const auto shape = key_.empty() ? read_wanted_keys(path, from, *ctx_, change)
                                    : read_whole_file(path, *ctx_, change);
    if (auto warned = shape ? warn(*shape) : shape.error(); !warned)
      return warned;
    note_empty_values(*shape);
    // It may be a truncated file. With -prune, the servers decide.
    const bool is_empty = key_.empty() ? change.entries().empty() && shape->lists.empty()
                                       : change.entries(0).value().empty();
    if (is_empty && !prunes_ && !is_forced)
      return messages::failure{messages::errc::bad_request,
                               fmt::format("the input {}; -force accepts that",
                                           key_.empty() ? "has no key" : "is empty")};
    return add_replaced_keys(*ctx_, *shape, change);
  }

 private:
  messages::KvScope scope() const { return key_.empty() ? folder_scope(prefix_) : key_scope(key_); }

  // Keys do express them, so -strict accepts them.
  void note_empty_values(const input_shape& shape) const {
    if (!shape.empty_values.empty())
      ctx_->err(
          fmt::format("Note: some readers, such as Spring, take an empty value as unset: {}\n",
                      some_keys(shape.empty_values, shape.empty_values.size())));
  }

  messages::result<void> warn(const input_shape& shape) const {
    constexpr std::size_t shown_max = 20;
    const auto& all = shape.inexpressible;
    for (std::size_t i = 0; i < std::min(all.size(), shown_max); ++i)
      ctx_->err("Warning: " + all[i] + ".\n");
    if (all.size() > shown_max)
      ctx_->err(fmt::format("Warning: and {} more of these.\n", all.size() - shown_max));
    if (all.empty() || !is_strict_)
      return {};
    return messages::failure{messages::errc::bad_request,
                             "keys cannot express the whole input, and -strict is given. Change "
                             "the input, or store the whole file in one key with -key"};
  }

  command_context* ctx_;
  std::string prefix_;
  std::string key_;
  std::optional<std::string> exported_from_;
  bool prunes_ = false;
  bool is_strict_ = false;
};

int kv_apply(command_context& ctx) {
  apply_input input(ctx);  // NOLINT(misc-const-correctness): parse() fills it
  change_run run(ctx);
  change_guard guard(ctx, run);
  if (const auto done = ctx.parse())
    return *done;
  ctx.client.never_stale();
  for (const auto& why : {input.flag_error(), run.flag_error(), guard.flag_error()}) {
    if (!why.empty())
      return wrong_usage(ctx, why);
  }
  KvApply change;
  auto ready = input.read(run.is_forced(), change);
  ready = ready ? run.prepare(change) : ready;
  ready = ready ? guard.prepare(change) : ready;
  const auto outcome = ready ? guard.watch(run.write(change)) : run.refuse(ready.error());
  return run.report(outcome == change_outcomes::healthy ? run.confirm(change) : outcome);
}

int kv_rollback(command_context& ctx) {
  std::uint64_t index = 0;
  std::uint64_t undone = 0;
  ctx.flags.add("change", &undone, "Undo the change at this index, and keep later ones.")
      .add("to", &index, "Restore the state right after this index.");
  change_run run(ctx);
  if (const auto done = ctx.parse())
    return *done;
  ctx.client.never_stale();
  if (const auto why = run.flag_error(); !why.empty())
    return wrong_usage(ctx, why);
  auto scope = scope_argument(ctx);
  if (!scope)
    return wrong_usage(ctx, scope.error().detail);
  if ((index == 0) == (undone == 0))
    return wrong_usage(ctx, "give -to or -change, with an index from `kv history`");
  if (is_unknown_name(ctx.client, *scope))
    return wrong_usage(ctx, scope_text(*scope) + " has no key and no history: check the name");
  KvApply change;
  *change.mutable_scope() = *std::move(scope);
  change.set_rollback_to(index);
  change.set_undo_of(undone);
  const auto ready = run.prepare(change);
  return run.report(ready ? run.write(change) : run.refuse(ready.error()));
}

int resolve_changes(command_context& ctx, bool reverts) {
  if (const auto done = ctx.parse())
    return *done;
  const auto& name = ctx.flags.rest().front();
  if (name.empty())
    return wrong_usage(ctx, "give a key or folder, or / for all keys");
  const auto scope = name.ends_with('/') ? folder_scope(name) : key_scope(name);
  const auto response = ctx.client.expect<messages::KvResolved>(
      "PUT", reverts ? "/v1/kv-apply/revert" : "/v1/kv-apply/accept", scope_query(scope));
  if (!response)
    return failed_kv_request(ctx, "Error resolving " + scope_text(scope), response.error());
  const auto& resolved = response->value;
  for (const auto index : resolved.changes())
    ctx.out(fmt::format("Removed the watch of the change at index {}.\n", index));
  std::vector<std::string> keys;
  for (const auto& each : resolved.keys())
    keys.push_back(each.key());
  if (!keys.empty())
    ctx.out(fmt::format("{}: {}\n",
                        reverts ? "These keys get their source's values at the replicator's next "
                                  "comparison"
                                : "These keys stay detached from their source",
                        some_keys(keys, resolved.key_count())));
  if (keys.empty() && resolved.changes().empty())
    ctx.out(fmt::format("Nothing to {} for the {} {}\n{}", reverts ? "revert" : "accept",
                        scope.is_prefix() ? "folder" : "key", scope_text(scope),
                        reverts ? "To replicate another local key again, delete it.\n" : ""));
  return 0;
}

}  // namespace

std::vector<command> kv_change_commands() {
  return {
      {"kv apply", "Bring a prefix or key to the state of a file, in one change",
       syntax::strict("[options] INPUT"),
       "Prints how INPUT differs from the stored keys, and then writes all differences atomically. "
       "With -prefix, INPUT is nested YAML or JSON, the output of `$0 kv export`, a directory with "
       "a file for each key, or - for standard input. Nesting becomes /, and a list or value "
       "replaces the old one whole. With -key, it is a file of any format.\n\nExits with 1 if "
       "nothing was written because of an error, with 2 if -watch-service has rolled the change "
       "back, and with 3 if the change stays but a service is not healthy, another writer has "
       "overwritten it, or either is "
       "unknown. With -watch-service, 0 means that the whole watch has passed; a run that finds "
       "the change already written resumes its watch.",
       "$0 kv apply -prefix=app/ -prune -message='Raise the limit' app.yaml\n$0 kv apply "
       "-key=config/shop/data application.yml\n$0 kv apply -prefix=app/ -watch-service=web -for=2m "
       "app.yaml",
       kv_apply},
      {"kv rollback", "Undo a change, or restore a key or prefix as it was",
       syntax::strict("[options] KEY_OR_PREFIX"),
       "Prints the differences, and then makes one new change. -change fails if a later change has "
       "touched the same keys, unless -force is given. A prefix has a final slash, and must be "
       "tracked or inside a tracked one.\n\nExits with 1 if nothing was written because of an "
       "error, and with 3 if the outcome is unknown.",
       "$0 kv rollback -change=412 app/\n$0 kv rollback -to=407 -dry-run app/limit", kv_rollback},
      {"kv accept", "Keep changes that the status lists as a problem",
       syntax::strict("[options] KEY_OR_PREFIX"),
       "Removes the watches that have not passed, and keeps the replicated keys that an apply or "
       "rollback has detached from their source. No key changes. A prefix has a final slash.",
       "$0 kv accept app/", [](command_context& ctx) { return resolve_changes(ctx, false); }},
      {"kv revert", "Replicate the keys again that a change has detached",
       syntax::strict("[options] KEY_OR_PREFIX"),
       "The keys that an apply or rollback has written in a replica follow their source again, "
       "which overwrites or deletes them. A prefix has a final slash.",
       "$0 kv revert app/", [](command_context& ctx) { return resolve_changes(ctx, true); }},
  };
}

}  // namespace troupe::gateway::cli
