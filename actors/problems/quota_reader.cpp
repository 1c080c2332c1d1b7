#include "actors/problems/quota_reader.hpp"

#include <algorithm>
#include <functional>
#include <string>

#include <fmt/format.h>

#include "actors/problems/problem_list.hpp"
#include "messages/text/byte_size.hpp"
#include "messages/text/utf8.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/kv_history/tables.hpp"
#include "storage/kv_quota/tables.hpp"
#include "storage/meta.hpp"

namespace troupe::actors::problems {

namespace {

using m::byte_size_text;
using storage::prefix_size;

constexpr std::uint64_t warning_percent = 80;
constexpr auto growth_period = 10min;
// Bounds the scan's share of a core.
constexpr std::uint64_t scanned_bytes_per_second = std::uint64_t{32} << 20U;

std::uint64_t percent_of(std::uint64_t used, std::uint64_t limit) {
  return limit == 0 ? 0 : 100 * used / limit;
}

void add_kv_quotas(const storage::read_transaction& txn, problem_set& found) {
  for (auto rows = txn.scan<storage::kv_quota_table>(); rows.next();) {
    const auto quota = rows.value();
    const auto of_bytes = percent_of(quota.bytes(), quota.max_bytes());
    const auto of_keys = percent_of(quota.keys(), quota.max_keys());
    if (std::max(of_bytes, of_keys) < warning_percent)
      continue;
    const auto name = quota.prefix().empty() ? "/" : quota.prefix();
    found.push_back(make_problem(
        {.kind = "kv_quota",
         .severity = warning,
         .title =
             fmt::format("The prefix {} uses {}% of its quota", name, std::max(of_bytes, of_keys)),
         .detail = of_bytes >= of_keys
                       ? byte_size_text(quota.bytes()) + " of " + byte_size_text(quota.max_bytes())
                       : fmt::format("{} of {} keys", quota.keys(), quota.max_keys()),
         .subject = quota.prefix(),
         .arguments = {name}}));
  }
}

void add_services(const storage::read_transaction& txn, std::uint64_t limit, problem_set& found) {
  m::Services all;
  storage::read_service_names(txn, all);
  for (const auto& [name, tags] : all.services()) {
    const auto count = storage::read_instance_count(txn, name);
    if (name != "consul" && percent_of(count, limit) >= warning_percent)
      found.push_back(make_problem(
          {.kind = "instance_quota",
           .severity = warning,
           .title = fmt::format("Service {} has {} of the {} instances that it may have", name,
                                count, limit),
           .service = name,
           .arguments = {name}}));
  }
}

std::optional<m::Problem> state_problem(const state_space& space) {
  const auto bytes = space.state_bytes.load();
  const auto limit = space.limit();
  const bool is_configured = limit == space.configured_limit;
  if (!space.is_nearly_full() || (!is_configured && bytes < state_space::blamed_bytes_min))
    return std::nullopt;
  const auto* const source =
      is_configured ? "limits.state_size_mb allows" : "the disks have room for";
  return make_problem({.kind = "state_size",
                       .severity = bytes >= limit ? critical : warning,
                       .title = fmt::format("The state has {}, and {} {}", byte_size_text(bytes),
                                            source, byte_size_text(limit)),
                       .remedy = is_configured ? "state_setting" : ""});
}

bool is_inside(const prefix_size& inner, const prefix_size& outer) {
  return !outer.prefix.empty() && inner.prefix != outer.prefix &&
         inner.prefix.starts_with(outer.prefix);
}

// A folder gives way to a subfolder that has most of it.
std::string list_largest(const char* heading, std::vector<prefix_size> all,
                         std::uint64_t prefix_size::*size,
                         const quota_reader::may_read_prefix& may) {
  constexpr std::size_t listed_max = 3;
  constexpr std::size_t name_bytes_max = 40;
  std::erase_if(all, [&](const auto& each) { return each.*size == 0 || !may(each.prefix); });
  std::ranges::sort(all, std::greater<>(), size);
  std::vector<prefix_size> listed;
  std::vector<std::string> texts;
  for (const auto& each : all) {
    const auto stands_for_it = [&](const auto& other) {
      return is_inside(other, each) && 2 * (other.*size) > each.*size;
    };
    if (listed.size() == listed_max || std::ranges::any_of(all, stands_for_it) ||
        std::ranges::any_of(listed, [&](const auto& other) { return is_inside(each, other); }))
      continue;
    listed.push_back(each);
    texts.push_back(fmt::format(
        "{} {}",
        each.prefix.empty() ? "keys outside folders" : m::utf8_front(each.prefix, name_bytes_max),
        byte_size_text(each.*size)));
  }
  return texts.empty() ? "" : fmt::format("{}: {}. ", heading, fmt::join(texts, ", "));
}

}  // namespace

bool quota_reader::update(const storage::read_transaction& txn, const state_space& space,
                          steady_time now, unix_time wall) {
  if (now < next_update_)
    return false;
  next_update_ = now + 900ms;  // so that no tick is missed
  if (indexes_.empty() || now - indexes_.back().first >= 1min)
    indexes_.emplace_back(now, storage::shown_index(txn));
  while (now - indexes_.front().first > growth_period)
    indexes_.pop_front();

  problem_set found;
  add_kv_quotas(txn, found);
  if (const auto limit = space.instances_per_service.load(); limit != state_space::unlimited)
    add_services(txn, limit, found);
  bool has_changed = false;
  if (auto full = state_problem(space)) {
    found.push_back(*std::move(full));
    has_changed = update_prefixes(txn, space.state_bytes, now);
  } else {
    prefixes_.clear();
    next_scan_ = {};
  }
  if (txn.failed())
    return false;
  return replace_problems(found_, std::move(found), wall) || has_changed;
}

bool quota_reader::update_prefixes(const storage::read_transaction& txn, std::uint64_t state_bytes,
                                   steady_time now) {
  if (now < next_scan_)
    return false;
  next_scan_ = now + std::chrono::seconds(2 + (state_bytes / scanned_bytes_per_second));
  prefixes_ = storage::read_large_prefixes(txn, indexes_.front().second);
  histories_.clear();
  for (auto rows = txn.scan<storage::kv_tracked_table>(); rows.next();) {
    if (const auto tracking = rows.value(); tracking.bytes() > state_bytes / 16)
      histories_.push_back({.prefix = tracking.prefix(), .bytes = tracking.bytes()});
  }
  return true;
}

problem_set quota_reader::problems(const may_read_prefix& may) const {
  auto all = found_;
  const auto state = std::ranges::find(all, "state_size", &m::Problem::kind);
  if (state == all.end())
    return all;
  auto detail = list_largest("Largest", prefixes_, &prefix_size::bytes, may) +
                list_largest("New in the last 10 min", prefixes_, &prefix_size::new_bytes, may) +
                list_largest("KV history", histories_, &prefix_size::bytes, may);
  if (detail.empty() && !prefixes_.empty())
    detail = "A token with key:read sees the largest prefixes here. ";
  detail.resize(detail.size() - std::min<std::size_t>(detail.size(), 2));
  state->set_detail(
      make_problem({.kind = state->kind(), .severity = {}, .title = {}, .detail = detail})
          .detail());
  return all;
}

}  // namespace troupe::actors::problems
