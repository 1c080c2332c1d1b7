// Heartbeats do not depend on the disk, so a leader whose disk has stalled would lead forever and
// acknowledge nothing. It compares its disk with the quorum's, and hands over if that helps.
#include <algorithm>
#include <iterator>

#include "actors/raft_peer/raft_core.hpp"

namespace troupe::actors::raft {

nanoseconds raft_core::write_wait(time_point now) const {
  return writes_.empty() ? nanoseconds{0} : now - writes_.front().since;
}

nanoseconds raft_core::disk_stall_timeout() const {
  return std::max(options_.election_timeout_max, options_.disk_stall_min);
}

// Two such writes fit into an election timeout.
nanoseconds raft_core::prompt_write() const {
  return options_.election_timeout_max * 3 / 8;
}

bool raft_core::is_disk_stalled(time_point now) const {
  return write_wait(now) >= disk_stall_timeout();
}

void raft_core::hand_over_if_disk_lags(time_point now) {
  if (overtaken_ && (overtaken_->number <= durable_write_ || is_handing_over()))
    overtaken_.reset();
  // A write waits for at most two syncs, so equally slow disks never differ by this factor.
  constexpr int stall_factor = 4;
  const auto slowest = disk_stall_timeout() * 3 / 2;
  const auto uncommitted = std::ranges::partition_point(
      writes_, [this](const auto& write) { return write.last.index <= commit_index_; });
  if (!overtaken_ && uncommitted != writes_.begin()) {
    const auto& newest = *std::prev(uncommitted);
    const auto took = now - newest.since;
    if (newest.last.index > log_.durable_index() && took <= slowest) {
      overtaken_ = newest;
      hand_over_at_ = newest.since + std::max(disk_stall_timeout(),
                                              took > prompt_write() ? stall_factor * took : took);
    }
  }
  const auto tolerated = std::clamp(write_wait(now) / stall_factor, prompt_write(), slowest);
  const bool is_quorum_slow = uncommitted != writes_.end() && now - uncommitted->since > tolerated;
  if (!overtaken_ || now < hand_over_at_ || is_quorum_slow)
    return;
  output_.hands_over_for_disk = transfer_leadership(std::nullopt, now).has_value();
  // The successor must catch up, and then store its vote.
  if (auto& transfer = std::get<leader>(role_).handing_over; transfer && tolerated > prompt_write())
    transfer->due += 2 * tolerated;
}

// An election needs the candidate's sync and then a voter's, which may be as slow as this one.
void raft_core::extend_election_for_disk(time_point now) {
  const auto wait = write_wait(now);
  if (wait <= prompt_write() || hard_state_is_durable() || is_disk_stalled(now) || status().leader)
    return;
  auto* stands = std::get_if<candidate>(&role_);
  auto& due = stands != nullptr ? stands->election_due : std::get<follower>(role_).election_due;
  due = draw_election_due(now + wait);
}

}  // namespace troupe::actors::raft
