#include "messages/kv/kv_change.hpp"

#include <algorithm>
#include <unordered_set>

#include <fmt/core.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/kv/key_rules.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/kv_history.hpp"

namespace troupe::messages {

namespace {

failure invalid_change(std::string why) {
  return {errc::bad_request, std::move(why)};
}

result<void> check_change_size(const KvApply& change) {
  if (change.message().size() > limits::kv_change_message_bytes_max) {
    limit_reached<"kv_change_message_bytes_max">();
    return invalid_change(
        fmt::format("the message is longer than {} bytes", limits::kv_change_message_bytes_max));
  }
  if (std::cmp_greater(change.entries_size(), limits::kv_change_keys_max)) {
    limit_reached<"kv_change_keys_max">();
    return failure{errc::too_large, fmt::format("the input has {} keys, and one change can have {}",
                                                change.entries_size(), limits::kv_change_keys_max)};
  }
  if (const auto bytes = change.ByteSizeLong(); bytes > limits::kv_apply_bytes_max) {
    limit_reached<"kv_apply_bytes_max">();
    return failure{errc::too_large,
                   fmt::format("the input has {} bytes, and one change can have {}", bytes,
                               limits::kv_apply_bytes_max)};
  }
  return {};
}

result<void> check_watch(const KvWatch& watch) {
  constexpr std::size_t name_bytes_max = 512;
  if (std::cmp_greater(watch.services_size(), limits::kv_watched_services_max)) {
    limit_reached<"kv_watched_services_max">();
    return invalid_change(
        fmt::format("at most {} services can be watched", limits::kv_watched_services_max));
  }
  for (const auto& each : watch.services()) {
    if (each.name().empty() || each.name().size() > name_bytes_max)
      return invalid_change(
          fmt::format("the name of a watched service must have 1 to {} bytes", name_bytes_max));
  }
  if (!watch.is_undone() && (watch.services().empty() || watch.duration() <= 0 ||
                             std::chrono::nanoseconds(watch.duration()) > limits::kv_ttl_max))
    return invalid_change("a watch needs a service, and a positive duration of at most 87600h");
  return {};
}

}  // namespace

bool needs_kv_review(const KvApply& change) {
  return change.has_watch() || change.undo_of() != 0 ||
         std::ranges::any_of(change.entries(),
                             [](const auto& each) { return !each.origin().empty(); });
}

std::string author_text(const KvChange& change) {
  if (change.description().empty())
    return change.accessor_id();
  return change.description() + " (" + change.accessor_id() + ")";
}

result<void> validate_kv_apply(const KvApply& change) {
  if (auto fits = check_change_size(change); !fits)
    return fits;
  if (auto valid = change.has_watch() ? check_watch(change.watch()) : result<void>(); !valid)
    return valid;
  if (change.rollback_to() != 0 && change.undo_of() != 0)
    return invalid_change("a rollback takes either an index to restore or a change to undo");
  if (is_rollback(change) && (change.prune() || !change.entries().empty()))
    return invalid_change("a rollback takes neither Entries nor Prune");
  if (change.prune() && !change.scope().is_prefix())
    return invalid_change("only a prefix can be pruned");
  std::unordered_set<std::string_view> seen;
  for (const auto& entry : change.entries()) {
    const auto& key = entry.key();
    if (const auto valid = check_kv_key(key, false); !valid)
      return invalid_change(valid.error().detail);
    if (!covers(change.scope(), key))
      return invalid_change(fmt::format("the key {} is not under the prefix {}", go_quote(key),
                                        go_quote(change.scope().name())));
    if (!seen.insert(key).second)
      return invalid_change("the key " + go_quote(key) + " is given twice");
    if (constexpr std::size_t origin_bytes_max = 256; entry.origin().size() > origin_bytes_max)
      return invalid_change("the Origin of the key " + go_quote(key) + " is too long");
    if (entry.expires_at() < 0)
      return invalid_change("the key " + go_quote(key) + " expires before 1970");
  }
  return {};
}

result<void> validate_kv_tracking(const KvTrackingWrite& write) {
  if (write.verb() == KvTrackingWrite::PURGE_KEY)
    return check_kv_key(write.key(), false);
  const auto& prefix = write.prefix();
  if (!prefix.empty() && !prefix.ends_with('/'))
    return invalid_change("a tracked prefix must end with a slash, or be empty for all keys");
  if (prefix.size() > limits::kv_tracked_prefix_bytes_max) {
    limit_reached<"kv_tracked_prefix_bytes_max">();
    return invalid_change(
        fmt::format("a tracked prefix can have {} bytes", limits::kv_tracked_prefix_bytes_max));
  }
  if (const std::chrono::nanoseconds age(write.max_age());
      write.max_age() != 0 && (age < limits::kv_ttl_min || age > limits::kv_ttl_max))
    return invalid_change("max-age must be between 1s and 87600h");
  if (const auto bytes = write.max_bytes();
      bytes != 0 && (bytes < limits::kv_history_bytes_min || bytes > limits::kv_history_bytes_max))
    return invalid_change(fmt::format("max-bytes must be between {} and {}",
                                      limits::kv_history_bytes_min, limits::kv_history_bytes_max));
  return {};
}

}  // namespace troupe::messages
