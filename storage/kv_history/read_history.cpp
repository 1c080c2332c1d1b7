#include "storage/kv_history/read_history.hpp"

#include <utility>

#include <fmt/core.h>

#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/kv/kv_change.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/kv_history.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/held_keys.hpp"
#include "storage/kv_history/tracking_rows.hpp"
#include "storage/meta.hpp"

namespace troupe::storage {

using messages::errc;
using messages::failure;
using messages::KvHistoryRow;
using messages::KvScope;
using messages::KvTracking;
using messages::KvValue;
using messages::result;

namespace {

// The number of the first change above an index, or the end.
std::uint64_t first_change_above(const transaction& txn, const KvTracking& tracking,
                                 std::uint64_t index) {
  auto low = tracking.first();
  for (auto high = end_number(tracking); low < high;) {
    const auto middle = low + (high - low) / 2;
    if (change_header(txn, tracking, middle).index() > index)
      high = middle;
    else
      low = middle + 1;
  }
  return low;
}

// The same, if the state at that index is known.
result<std::uint64_t> first_change_to_undo(const transaction& txn, const KvTracking& tracking,
                                           std::uint64_t index, std::uint64_t current) {
  const auto gone = [&](const std::string& why) {
    return failure{errc::conflict,
                   fmt::format("the history of {} at index {} is gone: {}",
                               messages::go_quote(tracking.prefix()), index, why),
                   messages::reasons::history_gone};
  };
  if (index > current)
    return failure{errc::bad_request,
                   fmt::format("index {} is beyond the current one, {}", index, current)};
  if (index < tracking.kept_from())
    return gone(fmt::format("it begins at index {}", tracking.kept_from()));
  const auto number = first_change_above(txn, tracking, index);
  if (number == end_number(tracking))
    return number;
  if (const auto next = change_header(txn, tracking, number);
      next.kind() == messages::kv_change_kinds::restore && index > next.gap_after())
    return gone(fmt::format("a snapshot was restored, which discarded the indexes {} to {}",
                            next.gap_after() + 1, next.index() - 1));
  return number;
}

// Calls `visit(key, rows)` for each key of one change that is in the scope.
template <class Visit>
void for_each_changed_key(const transaction& txn, const KvTracking& tracking, std::uint64_t number,
                          const KvScope& scope, Visit visit) {
  for (auto rows =
           txn.scan<kv_history_table>(kv_history_table::key(tracking, number, scope.name()));
       rows.next();) {
    const auto key = kv_history_table::key_in(rows.key());
    if (!messages::covers(scope, key))
      return;
    if (!key.empty())  // else it is the header
      visit(key, rows);
  }
}

// Of each key, the value before the first of these changes that touched it. The writes of holders
// that are not recorded count as one more change, at end_number().
template <class IsWanted>
past_values undo_changes(const transaction& txn, const KvTracking& tracking,
                         std::pair<std::uint64_t, std::uint64_t> numbers, const KvScope& scope,
                         IsWanted is_wanted) {
  past_values out;
  for (auto [number, end] = numbers; number < end && !txn.has_stopped(); ++number) {
    const bool is_recorded = number < end_number(tracking);
    // An empty scan alone would not count against the row limit of an I/O thread.
    if (is_recorded)
      change_header(txn, tracking, number);
    const auto undo = [&](std::string_view key, const auto& rows) {
      if (!is_wanted(key))
        return;
      if (const auto [place, is_first] = out.try_emplace(std::string(key)); is_first) {
        if (KvHistoryRow row = rows.value(); row.has_before())
          place->second = std::move(*row.mutable_before());
      }
    };
    for_each_changed_key(txn, tracking, is_recorded ? number : kv_history_table::held_keys, scope,
                         undo);
  }
  return out;
}

std::optional<KvValue> current_value(const transaction& txn, const std::string& key) {
  auto entry = txn.get<kv_table>(kv_table::key(key));
  return entry ? std::optional(value_of_entry(*std::move(entry))) : std::nullopt;
}

// A write that only renews a TTL is not in the history, so a past expiry time is not exact.
// Nor is an origin.
std::optional<KvValue> without_expiry(std::optional<KvValue> value) {
  if (value) {
    value->clear_expires_at();
    value->clear_origin();
  }
  return value;
}

}  // namespace

bool is_same_value(const std::optional<KvValue>& one, const std::optional<KvValue>& other) {
  if (!one || !other)
    return one.has_value() == other.has_value();
  return one->unknown().empty() && other->unknown().empty() && one->value() == other->value() &&
         one->flags() == other->flags();
}

KvValue value_of_entry(messages::KvEntry entry) {
  KvValue value;
  value.set_value(std::move(*entry.mutable_value()));
  value.set_flags(entry.flags());
  value.set_expires_at(entry.expires_at());
  return value;
}

failure too_many_changed_keys() {
  messages::limit_reached<"kv_change_keys_max">();
  return {errc::too_large,
          fmt::format("more than {} keys differ: take one subfolder or key at a time",
                      messages::limits::kv_change_keys_max)};
}

result<messages::KvDifference*> difference_list::add(const std::string& key,
                                                     std::optional<KvValue> before,
                                                     std::optional<KvValue> after) {
  if (std::cmp_greater_equal(out_->size(), messages::limits::kv_change_keys_max))
    return too_many_changed_keys();
  bytes_ +=
      key.size() + (before ? before->value().size() : 0) + (after ? after->value().size() : 0);
  if (bytes_ > messages::limits::kv_change_bytes_max) {
    messages::limit_reached<"kv_change_bytes_max">();
    return failure{
        errc::too_large,
        fmt::format("the old and new values exceed {} bytes: take one subfolder or key at a time",
                    messages::limits::kv_change_bytes_max)};
  }
  auto* added = out_->Add();
  added->set_key(key);
  if (before)
    *added->mutable_before() = *std::move(before);
  if (after)
    *added->mutable_after() = *std::move(after);
  return added;
}

result<past_values> read_overwritten(const transaction& txn, const KvScope& scope,
                                     std::uint64_t index, std::uint64_t current) {
  const auto tracking = tracking_of(txn, scope.name());
  const auto first =
      tracking ? first_change_to_undo(txn, *tracking, index, current) : tracking.error();
  if (!first)
    return first.error();
  return undo_changes(txn, *tracking, {*first, end_number(*tracking) + 1}, scope,
                      [](std::string_view) { return true; });
}

result<past_values> read_before_change(const transaction& txn, const KvScope& scope,
                                       std::uint64_t index, std::uint64_t current) {
  const auto tracking = tracking_of(txn, scope.name());
  const failure unknown{errc::bad_request, fmt::format("no change at index {} has touched {}",
                                                       index, messages::go_quote(scope.name()))};
  if (tracking && index > current)
    return unknown;
  if (tracking && index <= tracking->kept_from())
    return failure{errc::conflict,
                   fmt::format("the change at index {} is gone: the history has those after {}",
                               index, tracking->kept_from()),
                   messages::reasons::history_gone};
  const auto number =
      tracking ? first_change_to_undo(txn, *tracking, index - 1, current) : tracking.error();
  if (!number)
    return number.error();
  const auto change = *number < end_number(*tracking) ? change_header(txn, *tracking, *number)
                                                      : messages::KvChange();
  auto values = undo_changes(txn, *tracking, {*number, *number + 1}, scope,
                             [&](std::string_view) { return change.index() == index; });
  if (values.empty())
    return unknown;
  for (auto& [key, value] : values) {
    if (value && change.kind() == messages::kv_change_kinds::replication)
      value->clear_origin();
  }
  return values;
}

result<void> read_kv_history(const transaction& txn, const messages::KvHistoryQuery& query,
                             const key_filter& keys, messages::KvHistory& out) {
  const auto tracking = tracking_of(txn, query.scope().name());
  if (!tracking)
    return tracking.error();
  out.set_prefix(tracking->prefix());
  out.set_kept_from(tracking->kept_from());
  const auto limit =
      std::clamp<std::size_t>(query.limit(), 1, messages::limits::kv_history_page_max);
  auto number = query.before() == 0 ? end_number(*tracking)
                                    : first_change_above(txn, *tracking, query.before() - 1);
  while (number > tracking->first() && !txn.has_stopped()) {
    if (std::cmp_greater_equal(out.changes_size(), limit)) {
      out.set_is_full(true);
      break;
    }
    auto change = change_header(txn, *tracking, --number);
    for_each_changed_key(
        txn, *tracking, number, query.scope(), [&](std::string_view key, const auto& rows) {
          if (keys.hides(key))
            return;
          change.set_key_count(change.key_count() + 1);
          if (change.key_count() > messages::limits::kv_history_listed_keys_max)
            return;
          const KvHistoryRow row = rows.value();
          auto& listed = *change.add_keys();
          listed.set_key(std::string(key));
          listed.set_action(messages::kv_action_name(row.has_before(), !row.is_deleted()));
        });
    if (change.key_count() > 0 || change.kind() == messages::kv_change_kinds::restore)
      *out.add_changes() = std::move(change);
  }
  return {};
}

result<void> read_kv_diff(const transaction& txn, const messages::KvDiffQuery& query,
                          const key_filter& keys, messages::KvDiff& out) {
  const auto current = shown_index(txn);
  const auto to = query.to() == 0 ? current : query.to();
  const auto tracking = tracking_of(txn, query.scope().name());
  const auto first = tracking
                         ? first_change_to_undo(txn, *tracking, std::min(query.from(), to), current)
                         : tracking.error();
  const auto end =
      first ? first_change_to_undo(txn, *tracking, std::max(query.from(), to), current) : first;
  if (!end)
    return end.error();
  auto earlier = undo_changes(txn, *tracking, {*first, *end}, query.scope(),
                              [&](std::string_view key) { return !keys.hides(key); });
  auto later =
      undo_changes(txn, *tracking, {*end, end_number(*tracking) + 1}, query.scope(),
                   [&](std::string_view key) { return earlier.contains(std::string(key)); });
  difference_list differences(*out.mutable_differences());
  for (auto& [key, past] : earlier) {
    const auto found = later.find(key);
    auto before = without_expiry(std::move(past));
    auto after =
        without_expiry(found == later.end() ? current_value(txn, key) : std::move(found->second));
    if (is_same_value(before, after))
      continue;
    if (query.from() > to)
      std::swap(before, after);
    if (const auto added = differences.add(key, std::move(before), std::move(after)); !added)
      return added.error();
  }
  return {};
}

result<void> read_kv_values(const transaction& txn, const messages::KvValuesQuery& query,
                            const key_filter& keys, messages::KvValues& out) {
  auto values = read_overwritten(txn, query.scope(), query.at(), shown_index(txn));
  if (!values)
    return values.error();
  for (auto rows = txn.scan<kv_table>(query.scope().name());
       rows.next() && messages::covers(query.scope(), rows.key());) {
    if (const auto [place, is_current] = values->try_emplace(std::string(rows.key())); is_current)
      place->second = value_of_entry(rows.value());
  }
  for (auto& [key, value] : *values) {
    if (!value || keys.hides(key) || is_ignored_at_level_9(txn, key))
      continue;
    auto& entry = *out.add_entries();
    entry.set_key(key);
    entry.set_value(std::move(*value->mutable_value()));
    entry.set_flags(value->flags());
    entry.set_unknown(value->unknown());
  }
  return {};
}

}  // namespace troupe::storage
