#include "storage/kv_history/plan_change.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/kv/kv_change.hpp"
#include "messages/limits/kv_history.hpp"
#include "storage/archive/digest.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/held_keys.hpp"
#include "storage/kv_history/read_history.hpp"
#include "storage/kv_history/tracking_rows.hpp"

namespace troupe::storage {

using messages::errc;
using messages::failure;
using messages::KvApply;
using messages::KvEntry;
using messages::KvPlan;
using messages::KvValue;
using messages::result;

namespace {

result<past_values> wanted_by_entries(const transaction& txn, const KvApply& change) {
  past_values wanted;
  for (const auto& entry : change.entries()) {
    auto& value = wanted[entry.key()];
    if (entry.is_deleted())
      continue;
    value.emplace().set_value(entry.value());
    value->set_expires_at(entry.expires_at());
    value->set_origin(entry.origin());
    if (entry.has_flags())
      value->set_flags(entry.flags());
    else if (const auto existing = txn.get<kv_table>(kv_table::key(entry.key())))
      value->set_flags(existing->flags());
  }
  if (!change.prune())
    return wanted;
  const auto given = wanted.size();
  for (auto rows = txn.scan<kv_table>(change.scope().name()); rows.next();) {
    if (!is_ignored_at_level_9(txn, rows.key()))
      wanted.try_emplace(std::string(rows.key()));
    if (wanted.size() - given > messages::limits::kv_change_keys_max)
      return too_many_changed_keys();
  }
  return wanted;
}

// A later change of a key stands in the way only if it has left another value.
result<past_values> wanted_by_undo(const transaction& txn, const KvApply& change,
                                   std::uint64_t current) {
  auto before = read_before_change(txn, change.scope(), change.undo_of(), current);
  const auto after =
      before ? read_overwritten(txn, change.scope(), change.undo_of(), current) : before.error();
  if (!after)
    return after.error();
  for (const auto& [key, left] : *after) {
    const auto wanted = before->find(key);
    if (wanted == before->end() || change.force() ||
        (wanted->second && !wanted->second->unknown().empty()))
      continue;
    const auto entry = txn.get<kv_table>(kv_table::key(key));
    const auto now = entry ? std::optional(value_of_entry(*entry)) : std::nullopt;
    if (!is_same_value(now, left) && !is_same_value(now, wanted->second) &&
        !(entry && is_held(*entry)))
      return failure{errc::conflict,
                     fmt::format("a later change has also changed {}: undo that first, undo the "
                                 "other keys one by one, or force it to overwrite both",
                                 messages::go_quote(key)),
                     messages::reasons::concurrent_change};
  }
  return before;
}

result<past_values> wanted_values(const transaction& txn, const KvApply& change,
                                  std::uint64_t current) {
  if (change.undo_of() != 0)
    return wanted_by_undo(txn, change, current);
  return change.rollback_to() != 0
             ? read_overwritten(txn, change.scope(), change.rollback_to(), current)
             : wanted_by_entries(txn, change);
}

bool empties_prefix(const transaction& txn, const std::string& prefix, const KvPlan& plan) {
  const auto& all = plan.differences();
  if (all.empty() ||
      std::any_of(all.begin(), all.end(), [](const auto& each) { return each.has_after(); }))
    return false;
  auto left = all.size();
  const bool spares_held = has_kv_review(txn);
  for (auto rows = txn.scan<kv_table>(prefix); left >= 0 && rows.next();)
    left -= (spares_held ? is_held(rows.value()) : is_ignored_at_level_9(txn, rows.key())) ? 0 : 1;
  return left >= 0;
}

// From the fields, since serialized bytes may differ between versions.
std::string digest_of_plan(const KvPlan& plan) {
  running_digest digest;
  for (const auto& each : plan.differences()) {
    const auto& after = each.after();
    digest.add(fmt::format("{} {} {} {} {} {} ", each.key().size(), each.modify_index(),
                           each.has_after(), after.value().size(), after.flags(),
                           after.expires_at()));
    digest.add(each.key());
    digest.add(after.value());
  }
  return digest.text();
}

// Compares the wanted values with the state, key by key.
class change_planner {
 public:
  change_planner(const transaction& txn, const KvApply& change, KvPlan& out)
      : txn_(&txn), change_(&change), out_(&out), differences_(*out.mutable_differences()) {
    out.set_tracked(true);
  }

  result<void> add(const std::string& key, std::optional<KvValue> wanted) {
    if (wanted && wanted->expires_at() != 0 && wanted->expires_at() <= change_->now())
      wanted.reset();
    const auto entry = txn_->get<kv_table>(kv_table::key(key));
    auto now = entry ? std::optional(value_of_entry(*entry)) : std::nullopt;
    // An input that names a key means it to stay.
    const bool ends_ttl = is_at_level_10_ && !messages::is_rollback(*change_) && now && wanted &&
                          now->expires_at() != 0 && wanted->expires_at() == 0;
    if (is_same_value(now, wanted) && !ends_ttl) {
      out_->set_unchanged(out_->unchanged() + (entry ? 1 : 0));
      return {};
    }
    if (const auto why = reason_to_skip(entry, wanted); !why.empty())
      return skip(key, why);
    if (entry && !entry->session().empty())
      return locked(key);
    auto source = source_of(key, entry, wanted);
    // The replicator would overwrite an old value that followed its source.
    if (wanted && change_->rollback_to() != 0)
      wanted->clear_origin();
    if (entry)
      now->set_origin(entry->origin());
    const auto added = differences_.add(key, std::move(now), std::move(wanted));
    if (!added)
      return added.error();
    (*added)->set_modify_index(entry ? entry->modify_index() : 0);
    (*added)->set_replica_of(std::move(source));
    out_->set_tracked(out_->tracked() && tracked_prefix_of(*txn_, key));
    return {};
  }

 private:
  // Empty: it changes, or the whole change is refused.
  std::string reason_to_skip(const std::optional<KvEntry>& entry,
                             const std::optional<KvValue>& wanted) const {
    if (wanted && !wanted->unknown().empty())
      return wanted->unknown();
    const bool is_named =
        !change_->scope().is_prefix() || (wanted && !messages::is_rollback(*change_));
    // Without its session, a lock's old value would name a leader that is none.
    const bool is_lock = entry ? is_held(*entry) : wanted && wanted->is_held();
    return std::string(is_at_level_10_ && is_lock && !is_named ? messages::kv_skip_reasons::held
                                                               : "");
  }

  result<void> skip(const std::string& key, const std::string& why) {
    if (!change_->scope().is_prefix())
      return failure{errc::conflict,
                     fmt::format("that value of {} is gone: {}", messages::go_quote(key),
                                 messages::kv_skip_text(why)),
                     messages::reasons::history_gone};
    auto& skipped = *out_->add_skipped();
    skipped.set_key(key);
    skipped.set_reason(why);
    return {};
  }

  failure locked(const std::string& key) const {
    return {errc::conflict,
            fmt::format("the key {} is locked by a session, and would change: wait for its "
                        "release, or keep locks under another prefix{}",
                        messages::go_quote(key),
                        is_at_level_10_ ? ""
                                        : ". After `troupe operator upgrade finalize`, a prune or "
                                          "rollback leaves such keys alone"),
            messages::reasons::key_locked};
  }

  std::string source_of(const std::string& key, const std::optional<KvEntry>& entry,
                        const std::optional<KvValue>& wanted) const {
    if (entry && !entry->origin().empty())
      return entry->origin();
    if (wanted && !wanted->origin().empty())
      return wanted->origin();
    if (const auto shadow = txn_->get<kv_shadow_table>(kv_shadow_table::key(key)))
      return shadow->origin();
    // A new key would keep out one of that name at the source.
    for (const auto& each : change_->replicated()) {
      if (!entry && key.starts_with(each.key()))
        return each.origin();
    }
    return {};
  }

  const transaction* txn_;
  const KvApply* change_;
  KvPlan* out_;
  difference_list differences_;
  bool is_at_level_10_ = has_kv_review(*txn_);
};

}  // namespace

result<void> plan_kv_change(const transaction& txn, const KvApply& change, std::uint64_t current,
                            KvPlan& out) {
  const auto& scope = change.scope();
  const bool is_rollback = change.rollback_to() != 0;
  auto wanted = wanted_values(txn, change, current);
  if (!wanted)
    return wanted.error();
  change_planner planner(txn, change, out);
  for (auto& [key, value] : *wanted) {
    if (auto added = planner.add(key, std::move(value)); !added)
      return added;
  }
  if (out.differences().empty())
    out.set_tracked(tracked_prefix_of(txn, scope.name()).has_value());
  out.set_digest(digest_of_plan(out));
  if (!change.digest().empty() && change.digest() != out.digest())
    return failure{errc::conflict, "another writer has changed these keys since the diff was made",
                   messages::reasons::concurrent_change};
  if ((change.prune() || is_rollback) && scope.is_prefix() && !change.force() &&
      empties_prefix(txn, scope.name(), out))
    return failure{
        errc::conflict,
        fmt::format("{}, so every key under {} would be deleted; force it if you mean that",
                    is_rollback ? "the prefix was empty at that index" : "the input has no key",
                    messages::go_quote(scope.name())),
        messages::reasons::would_empty_prefix};
  return {};
}

}  // namespace troupe::storage
