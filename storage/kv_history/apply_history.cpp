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
#include "storage/kv_history/plan_change.hpp"
#include "storage/kv_history/record_change.hpp"
#include "storage/kv_history/tracking_rows.hpp"
#include "storage/timeline/timeline_rows.hpp"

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
    return failure{errc::conflict,
                   go_quote(write.prefix()) + " is not a tracked prefix" +
                       (outer ? "; its history is a part of " + go_quote(*outer) : ""),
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
  if (ends)
    batch.txn().erase<kv_tracked_table>(kv_tracked_table::key(write.prefix()));
  return std::string(ends ? "untracked" : "purged");
}

}  // namespace

CommandResult command_traits<messages::KvApply>::apply(apply_context& batch,
                                                       messages::KvApply& command) {
  namespace kinds = messages::kv_change_kinds;
  messages::KvPlan plan;
  if (const auto planned = plan_kv_change(batch.txn(), command, batch.log_index(), plan); !planned)
    return refused_with_code(planned.error());
  auto& change = batch.kv_change();
  change.kind = command.rollback_to() == 0 ? kinds::apply : kinds::rollback;
  change.message = command.message();
  change.rollback_to = command.rollback_to();
  for (const auto& each : plan.differences())
    write_difference(batch, each);
  plan.set_index(plan.differences().empty() ? 0 : batch.log_index());
  auto outcome = done();
  if (batch.is_awaited())
    *outcome.mutable_kv_plan() = std::move(plan);
  return outcome;
}

CommandResult command_traits<KvTrackingWrite>::apply(apply_context& batch,
                                                     KvTrackingWrite& command) {
  const auto existing = batch.txn().get<kv_tracked_table>(kv_tracked_table::key(command.prefix()));
  const auto event = command.verb() == KvTrackingWrite::TRACK
                         ? track_prefix(batch, command, existing)
                         : purge_history(batch, command, existing);
  if (!event)
    return refused_with_code(event.error());
  if (!event->empty()) {
    const auto author = messages::author_text(current_change(batch));
    note_kv_event(batch, command.prefix(), *event, author.empty() ? "" : "by " + author);
  }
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
