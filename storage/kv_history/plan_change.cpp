#include "storage/kv_history/plan_change.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/limits/kv_history.hpp"
#include "storage/archive/digest.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/read_history.hpp"
#include "storage/kv_history/tracking_rows.hpp"

namespace troupe::storage {

using messages::errc;
using messages::error_reason;
using messages::failure;
using messages::KvApply;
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
    if (entry.has_flags())
      value->set_flags(entry.flags());
    else if (const auto existing = txn.get<kv_table>(kv_table::key(entry.key())))
      value->set_flags(existing->flags());
  }
  if (!change.prune())
    return wanted;
  const auto given = wanted.size();
  for (auto rows = txn.scan<kv_table>(change.scope().name()); rows.next();) {
    if (!is_never_tracked(rows.key()))
      wanted.try_emplace(std::string(rows.key()));
    if (wanted.size() - given > messages::limits::kv_change_keys_max)
      return too_many_changed_keys();
  }
  return wanted;
}

bool empties_prefix(const transaction& txn, const std::string& prefix, const KvPlan& plan) {
  const auto& all = plan.differences();
  if (all.empty() ||
      std::any_of(all.begin(), all.end(), [](const auto& each) { return each.has_after(); }))
    return false;
  auto left = all.size();
  for (auto rows = txn.scan<kv_table>(prefix); left >= 0 && rows.next();)
    left -= is_never_tracked(rows.key()) ? 0 : 1;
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

result<void> add_differences(const transaction& txn, past_values wanted, std::int64_t now,
                             KvPlan& out) {
  difference_list differences(*out.mutable_differences());
  out.set_tracked(true);
  for (auto& [key, value] : wanted) {
    if (value && value->expires_at() != 0 && value->expires_at() <= now)
      value.reset();
    auto entry = txn.get<kv_table>(kv_table::key(key));
    const auto modify_index = entry ? entry->modify_index() : 0;
    const bool is_locked = entry && !entry->session().empty();
    const auto added = differences.add(
        key, entry ? std::optional(value_of_entry(*std::move(entry))) : std::nullopt,
        std::move(value));
    if (!added)
      return added.error();
    if (*added == nullptr) {
      out.set_unchanged(out.unchanged() + (modify_index != 0 ? 1 : 0));
      continue;
    }
    if (is_locked)
      return failure{errc::conflict,
                     "the key " + messages::go_quote(key) +
                         " is locked by a session, and would change: wait for its release, or "
                         "keep locks under another prefix",
                     messages::reasons::key_locked};
    (*added)->set_modify_index(modify_index);
    out.set_tracked(out.tracked() && tracked_prefix_of(txn, key));
  }
  return {};
}

}  // namespace

result<void> plan_kv_change(const transaction& txn, const KvApply& change, std::uint64_t current,
                            KvPlan& out) {
  const auto& scope = change.scope();
  const bool is_rollback = change.rollback_to() != 0;
  auto wanted = is_rollback ? read_overwritten(txn, scope, change.rollback_to(), current)
                            : wanted_by_entries(txn, change);
  if (!wanted)
    return wanted.error();
  if (auto added = add_differences(txn, *std::move(wanted), change.now(), out); !added)
    return added;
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
