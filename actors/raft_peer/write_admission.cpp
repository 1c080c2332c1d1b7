#include "actors/raft_peer/write_admission.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/kv/kv_history.pb.h"
#include "messages/kv/quota_feature.hpp"
#include "messages/limit_reached.hpp"
#include "messages/text/byte_size.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/command_policy.hpp"
#include "storage/data_dir/disk_reserve.hpp"
#include "storage/kv_quota/write_growth.hpp"

namespace troupe::actors::raft {

using messages::byte_size_text;
using messages::Command;
using messages::errc;
using messages::error_reason;
using messages::failure;
using messages::result;
using storage::at_state_limit;
using storage::kv_usage;
using storage::on_full_disk;

namespace {

// Smaller writes are never shed, so that a runaway writer cannot crowd out a lock or a session.
constexpr std::size_t small_write_bytes = 4096;

bool may_use_reserve(const messages::RequestContext& from, on_full_disk declared) {
  return declared == on_full_disk::accepted || (declared == on_full_disk::accepted_from_agents &&
                                                (from.this_node() || from.has_other_node()));
}

bool may_exceed_state_limit(const Command& command, at_state_limit declared,
                            const state_space& space) {
  return declared == at_state_limit::accepted_if_small &&
         command.ByteSizeLong() <= small_write_bytes &&
         space.state_bytes < space.limit() + (space.limit() / 16);
}

failure disks_are_full() {
  return {errc::failed,
          "the servers' disks are full, so only deletes and health updates are accepted: delete "
          "data, or free space on the servers that `troupe status` lists",
          error_reason::disk_full};
}

failure state_is_full(const state_space& space) {
  const auto* const way_out =
      "delete data (`troupe status` names the largest prefixes and KV histories)";
  if (space.state_bytes < space.limit_of_volumes())
    return {errc::too_large,
            fmt::format("the state has reached limits.state_size_mb, {}: {}, or raise that setting",
                        byte_size_text(space.configured_limit), way_out),
            messages::reasons::quota_exceeded};
  if (space.state_bytes < state_space::blamed_bytes_min)
    return disks_are_full();
  return {errc::failed,
          fmt::format(
              "the state has {}, and the servers' disks have room for {}: {}, or free or add space",
              byte_size_text(space.state_bytes), byte_size_text(space.limit_of_volumes()), way_out),
          error_reason::disk_full};
}

result<void> check_quota(const messages::KvQuota& quota, kv_usage growth) {
  const auto exceeds = [](std::uint64_t used, std::int64_t more, std::uint64_t limit) {
    return limit != 0 && more > 0 && used + static_cast<std::uint64_t>(more) > limit;
  };
  std::string what;
  if (exceeds(quota.bytes(), growth.bytes, quota.max_bytes()))
    what = fmt::format("is {}, it holds {}, and this write adds {}",
                       byte_size_text(quota.max_bytes()), byte_size_text(quota.bytes()),
                       byte_size_text(static_cast<std::uint64_t>(growth.bytes)));
  else if (exceeds(quota.keys(), growth.keys, quota.max_keys()))
    what = fmt::format("is {} key{}, it holds {}, and this write adds {}", quota.max_keys(),
                       quota.max_keys() == 1 ? "" : "s", quota.keys(), growth.keys);
  else
    return {};
  return failure{
      errc::too_large,
      fmt::format("the quota of {} {}: delete keys under it, or have an operator raise it "
                  "with `troupe kv quota`",
                  messages::go_quote(quota.prefix().empty() ? "/" : quota.prefix()), what),
      messages::reasons::quota_exceeded};
}

result<void> check_kv_quotas(const storage::transaction& txn,
                             const std::map<std::string, kv_usage>& growth) {
  std::map<std::string, std::pair<messages::KvQuota, kv_usage>> by_prefix;
  for (const auto& [key, change] : growth) {
    for (auto& quota : storage::quotas_over(txn, key)) {
      auto& [known, sum] = by_prefix[quota.prefix()];
      known = std::move(quota);
      sum += change;
    }
  }
  for (const auto& [prefix, each] : by_prefix) {
    if (auto fits = check_quota(each.first, each.second); !fits)
      return fits;
  }
  return {};
}

result<void> check_instances(const storage::read_transaction& txn,
                             const storage::catalog_growth& growth, std::uint64_t limit) {
  for (const auto& [service, more] : growth.instances) {
    // The servers register themselves under that name.
    if (more > 0 && service != "consul" &&
        storage::read_instance_count(txn, service) + static_cast<std::uint64_t>(more) > limit)
      return failure{errc::too_large,
                     fmt::format("the service {} has reached limits.instances_per_service, {}: "
                                 "deregister instances, or raise that setting on the servers",
                                 messages::go_quote(service), limit),
                     messages::reasons::quota_exceeded};
  }
  return {};
}

struct write_effect {
  bool grows = true;
  bool only_reports_or_deletes = false;
};

// Fails if a quota of a prefix or a service refuses the write.
result<write_effect> inspect(const Command& command, const state_space& space,
                             const storage::environment& state) {
  const auto txn = storage::read_transaction::open(state);
  if (!txn)
    return txn.error();
  const auto keys = storage::kv_growth_of(*txn, command);
  const auto catalog = storage::catalog_growth_of(*txn, command);
  auto fits = check_kv_quotas(*txn, keys);
  if (fits)
    fits = check_instances(*txn, catalog, space.instances_per_service);
  if (const auto& failed = txn->failed())
    return *failed;
  if (!fits)
    return fits.error();
  kv_usage sum;
  for (const auto& [key, change] : keys)
    sum += change;
  const auto is_delete = [](const auto& each) { return each.second.keys < 0; };
  return write_effect{.grows = sum.bytes > 0 || catalog.has_new_rows,
                      .only_reports_or_deletes = (catalog.has_checks || !keys.empty()) &&
                                                 !catalog.has_new_rows &&
                                                 std::ranges::all_of(keys, is_delete)};
}

}  // namespace

bool is_low_on_space(const state_space& space) {
  return space.lacks_space || storage::process_disk_reserve().is_exhausted();
}

result<void> admit_write(const messages::Propose& request, std::uint64_t in_flight,
                         const state_space& space, const storage::environment& state) {
  const auto& command = request.command();
  const bool is_low = is_low_on_space(space) || space.quorum_lacks_space;
  const bool is_full = space.state_bytes >= space.limit();
  const bool is_crowded = in_flight > space.in_flight_bytes;
  const bool limits_instances = space.instances_per_service != state_space::unlimited;
  const bool may_fill = space.state_bytes + in_flight >= space.limit();
  if (!is_low && !may_fill && !is_crowded && !space.has_kv_quotas && !limits_instances)
    return {};
  const auto policy = storage::space_policy_of(command);
  const bool is_exempt = may_use_reserve(request.context(), policy.disk);
  if (is_exempt && (!limits_instances || command.has_kv()))
    return {};
  const auto effect = storage::has_growth_estimate(command)
                          ? inspect(command, space, state)
                          : write_effect{.grows = policy.limit != at_state_limit::accepted};
  if (!effect)
    return effect.error();
  if (is_exempt || effect->only_reports_or_deletes)
    return {};
  if (is_low)
    return disks_are_full();
  if (is_full && effect->grows && !may_exceed_state_limit(command, policy.limit, space))
    return state_is_full(space);
  if ((is_crowded || (may_fill && effect->grows)) && command.ByteSizeLong() > small_write_bytes) {
    messages::limit_reached<"raft_proposal_bytes_max">();
    return failure{errc::unavailable, "too many large writes are waiting for the servers' disks"};
  }
  return {};
}

}  // namespace troupe::actors::raft
