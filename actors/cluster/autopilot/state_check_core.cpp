#include "actors/cluster/autopilot/state_check_core.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace troupe::actors::autopilot {

using messages::Command;
using messages::StateVerdict;

namespace {

// So that frequent elections do not put off every check.
constexpr std::chrono::nanoseconds first_check_delay_max = std::chrono::minutes{1};
// The pause between checks is at least this many times the slowest hash, which bounds their cost.
constexpr int pause_per_hash_time = 100;
// A server that restarted or installed a snapshot never reports the hash.
constexpr std::chrono::nanoseconds report_timeout = std::chrono::seconds{10};
constexpr int report_timeout_per_hash_time = 10;

// Versions may store the same data differently.
bool is_comparable(const server_facts& server, const messages::RaftStatus& leader) {
  return server.raft && !server.raft->refilling() && server.raft->version() == leader.version() &&
         server.raft->cluster_id() == leader.cluster_id() &&
         server.raft->generation() == leader.generation();
}

StateVerdict compare_hashes(const std::vector<const server_facts*>& reported,
                            const judged_facts& facts) {
  const auto voters =
      std::ranges::count_if(facts.servers, [](const auto& one) { return !one.server.non_voter(); });
  std::map<std::string, std::ptrdiff_t> votes;
  for (const auto* one : reported)
    votes[one->raft->state_hash().digest()] += one->server.non_voter() ? 0 : 1;
  StateVerdict verdict;
  if (votes.size() < 2)
    return verdict;
  const auto majority =
      std::ranges::find_if(votes, [&](const auto& one) { return one.second > voters / 2; });
  verdict.set_no_majority(majority == votes.end());
  for (const auto* one : reported) {
    if (majority != votes.end() && one->raft->state_hash().digest() == majority->first)
      continue;
    auto& diverged = *verdict.add_diverged();
    diverged.set_id(one->server.id());
    diverged.set_process(one->raft->process());
  }
  return verdict;
}

}  // namespace

state_check_core::state_check_core(duration interval, time_point now)
    : interval_(interval), due_(now + std::min(interval, first_check_delay_max)) {}

std::optional<Command> state_check_core::next(const judged_facts& facts, time_point now) {
  // A cluster has an ID only once no server is so old that it would stop at a state check.
  if (!facts.leader.cluster_id_committed())
    return std::nullopt;
  if (pending_index_ != 0)
    return conclude(facts, now);
  if (interval_ <= duration::zero() || now < due_ || facts.servers.size() < 2)
    return std::nullopt;
  due_ = now + interval_;  // also if the proposal fails
  Command command;
  command.mutable_state_check();
  return command;
}

void state_check_core::started(std::uint64_t index, time_point now) {
  pending_index_ = index;
  pending_since_ = now;
}

std::optional<Command> state_check_core::conclude(const judged_facts& facts, time_point now) {
  std::vector<const server_facts*> reported;
  bool is_awaited = false;
  std::chrono::milliseconds slowest{0};
  for (const auto& one : facts.servers) {
    if (!is_comparable(one, facts.leader))
      continue;
    const auto& hash = one.raft->state_hash();
    if (hash.index() == pending_index_) {
      reported.push_back(&one);
      slowest = std::max(slowest, std::chrono::milliseconds(hash.duration_ms()));
    } else {
      is_awaited = true;
    }
  }
  // The leader always reports, however long its hash takes, unless it was still busy with another.
  const auto timeout = reported.empty() ? std::max(interval_, report_timeout)
                                        : report_timeout + report_timeout_per_hash_time * slowest;
  if (is_awaited && now < pending_since_ + timeout)
    return std::nullopt;
  due_ = pending_since_ + std::max<duration>(interval_, pause_per_hash_time * slowest);
  const auto index = std::exchange(pending_index_, 0);
  if (reported.size() < 2)
    return std::nullopt;
  ++comparisons_;
  verdict_ = compare_hashes(reported, facts);
  verdict_.set_index(index);
  if (verdict_.diverged().empty())
    return std::nullopt;
  Command command;
  *command.mutable_state_check()->mutable_verdict() = verdict_;
  return command;
}

bool state_check_core::has_diverged(const server_facts& server) const {
  return server.raft && std::ranges::any_of(verdict_.diverged(), [&](const auto& one) {
           return one.id() == server.server.id() && one.process() == server.raft->process();
         });
}

}  // namespace troupe::actors::autopilot
