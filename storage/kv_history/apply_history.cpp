#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/kv/kv_change.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/kv_history.hpp"
#include "storage/kv/kv_rows.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/commands.hpp"
#include "storage/kv_history/held_keys.hpp"
#include "storage/kv_history/plan_change.hpp"
#include "storage/kv_history/record_change.hpp"
#include "storage/kv_history/review_rows.hpp"
#include "storage/kv_history/tracking_rows.hpp"

namespace troupe::storage {

using messages::CommandResult;
using messages::errc;
using messages::failure;
using messages::go_quote;
using messages::KvChange;
using messages::KvTracking;
using messages::KvTrackingWrite;
using messages::result;

namespace {

void write_difference(apply_context& batch, const messages::KvDifference& difference) {
  const auto existing = batch.txn().get<kv_table>(kv_table::key(difference.key()));
  if (!difference.has_after()) {
    if (existing)
      erase_kv(batch, *existing);
    return;
  }
  messages::KvEntry wanted;
  wanted.set_key(difference.key());
  wanted.set_value(difference.after().value());
  wanted.set_flags(difference.after().flags());
  wanted.set_expires_at(difference.after().expires_at());
  wanted.set_origin(difference.after().origin());
  put_kv(batch, existing, wanted);
}

void trim_to_max_age(apply_context& batch, KvTracking& tracking) {
  const auto oldest_kept = batch.written_at_ms() * 1'000'000 - tracking.max_age();
  drop_changes(batch.txn(), tracking,
               [&](const KvChange& each) { return each.time() < oldest_kept; });
}

result<KvTracking> begin_tracking(apply_context& batch, const std::string& prefix) {
  std::size_t count = 0;
  for (auto rows = batch.txn().scan<kv_tracked_table>(); rows.next(); ++count) {
    const auto other = rows.value().prefix();
    if (prefix.starts_with(other))
      return failure{errc::conflict, fmt::format("{} is already tracked, as a part of {}",
                                                 go_quote(prefix), go_quote(other))};
    if (other.starts_with(prefix))
      return failure{
          errc::conflict,
          fmt::format("{} contains the tracked prefix {}: track the other folders one by "
                      "one, or untrack that, which deletes its history",
                      go_quote(prefix), go_quote(other))};
  }
  if (count >= messages::limits::kv_tracked_prefixes_max) {
    messages::limit_reached<"kv_tracked_prefixes_max">();
    return failure{errc::conflict, fmt::format("at most {} prefixes can be tracked", count)};
  }
  KvTracking tracking;
  tracking.set_prefix(prefix);
  tracking.set_id(batch.log_index());
  tracking.set_kept_from(batch.log_index());
  tracking.set_max_age(messages::kv_history_default_age.count());
  tracking.set_max_bytes(messages::kv_history_default_bytes);
  return tracking;
}

// Each returns the event for the timeline; empty: nothing has changed.
result<std::string> track_prefix(apply_context& batch, const KvTrackingWrite& write,
                                 const std::optional<KvTracking>& existing) {
  auto tracking = existing ? *existing : begin_tracking(batch, write.prefix());
  if (!tracking)
    return tracking.error();
  if (write.max_age() != 0)
    tracking->set_max_age(write.max_age());
  if (write.max_bytes() != 0)
    tracking->set_max_bytes(write.max_bytes());
  if (existing && existing->max_age() == tracking->max_age() &&
      existing->max_bytes() == tracking->max_bytes())
    return std::string();
  trim_to_max_age(batch, *tracking);
  trim_to_max_bytes(batch.txn(), *tracking);
  put_tracking(batch, *tracking);
  batch.touch(topics::key_ends);
  return std::string("tracked");
}

result<std::string> purge_history(apply_context& batch, const KvTrackingWrite& write,
                                  std::optional<KvTracking> tracking) {
  if (!tracking) {
    const auto outer = tracked_prefix_of(batch.txn(), write.prefix());
    return failure{
        errc::conflict,
        go_quote(write.prefix()) + " is not a tracked prefix" +
            (outer ? "; its history is a part of " + go_quote(*outer) +
                         ". One key can be purged by itself, as with `troupe kv purge -key=KEY`"
                   : ""),
        messages::reasons::not_tracked};
  }
  const bool ends = write.verb() == KvTrackingWrite::UNTRACK;
  const auto before = ends || write.before() == 0 ? batch.log_index() : write.before();
  if (before > batch.log_index())
    return failure{errc::bad_request, fmt::format("index {} is beyond the current one, {}", before,
                                                  batch.log_index())};
  drop_changes(batch.txn(), *tracking,
               [&](const KvChange& each) { return each.index() <= before; });
  tracking->set_kept_from(std::max(tracking->kept_from(), before));
  put_tracking(batch, *tracking);
  if (ends) {
    forget_held_keys(batch.txn(), *tracking);
    batch.txn().erase<kv_tracked_table>(kv_tracked_table::key(write.prefix()));
  }
  return std::string(ends ? "untracked" : "purged");
}

// The changes stay listed, and the other keys keep their history.
result<std::string> purge_key(apply_context& batch, const KvTrackingWrite& write) {
  auto& txn = batch.txn();
  auto tracking = tracking_of(txn, write.key());
  if (!tracking)
    return tracking.error();
  bool has_history = false;
  for (auto number = tracking->first(); number < end_number(*tracking); ++number) {
    const auto place = kv_history_table::key(*tracking, number, write.key());
    auto row = txn.get<kv_history_table>(place);
    has_history = has_history || row;
    if (!row || !row->has_before())
      continue;
    messages::KvHistoryRow header;
    auto& change = *header.mutable_change() = change_header(txn, *tracking, number);
    if (write.before() != 0 && change.index() > write.before())
      break;
    const auto freed = row->before().value().size();
    change.set_bytes(change.bytes() - freed);
    tracking->set_bytes(tracking->bytes() - freed);
    row->mutable_before()->Clear();
    row->mutable_before()->set_unknown(std::string(messages::kv_skip_reasons::purged));
    txn.put<kv_history_table>(place, *row);
    txn.put<kv_history_table>(kv_history_table::key(*tracking, number), header);
  }
  if (!has_history)
    return failure{errc::conflict,
                   "the key " + go_quote(write.key()) + " has no history: check the name",
                   messages::reasons::history_gone};
  put_tracking(batch, *tracking);
  return std::string("purged");
}

result<std::string> change_tracking(apply_context& batch, const KvTrackingWrite& write) {
  if (write.verb() == KvTrackingWrite::PURGE_KEY)
    return purge_key(batch, write);
  const auto existing = batch.txn().get<kv_tracked_table>(kv_tracked_table::key(write.prefix()));
  return write.verb() == KvTrackingWrite::TRACK ? track_prefix(batch, write, existing)
                                                : purge_history(batch, write, existing);
}

}  // namespace

CommandResult command_traits<messages::KvApply>::apply(apply_context& batch,
                                                       messages::KvApply& command) {
  namespace kinds = messages::kv_change_kinds;
  messages::KvPlan plan;
  if (const auto planned = plan_kv_change(batch.txn(), command, batch.log_index(), plan); !planned)
    return refused_with_code(planned.error());
  auto& change = batch.kv_change();
  change.kind = messages::is_rollback(command) ? kinds::rollback : kinds::apply;
  change.message = command.message();
  change.rollback_to = command.rollback_to();
  change.undo_of = command.undo_of();
  for (const auto& each : plan.differences())
    write_difference(batch, each);
  record_review(batch, command, plan);
  plan.set_index(plan.differences().empty() ? 0 : batch.log_index());
  auto outcome = done();
  if (batch.is_awaited())
    *outcome.mutable_kv_plan() = std::move(plan);
  return outcome;
}

CommandResult command_traits<KvTrackingWrite>::apply(apply_context& batch,
                                                     KvTrackingWrite& command) {
  const auto event = change_tracking(batch, command);
  if (!event)
    return refused_with_code(event.error());
  if (!event->empty())
    note_kv_action(batch, command.key().empty() ? command.prefix() : command.key(), *event);
  return done();
}

CommandResult command_traits<messages::KvHistoryTrim>::apply(apply_context& batch,
                                                             messages::KvHistoryTrim& /*command*/) {
  std::vector<KvTracking> all;
  for (auto rows = batch.txn().scan<kv_tracked_table>(); rows.next();)
    all.push_back(rows.value());
  for (auto& tracking : all) {
    const auto first = tracking.first();
    trim_to_max_age(batch, tracking);
    if (tracking.first() != first)
      put_tracking(batch, tracking);
  }
  return done();
}

}  // namespace troupe::storage
