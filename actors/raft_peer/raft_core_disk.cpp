// Heartbeats do not depend on the disk, so a leader whose disk has stalled would lead forever and
// acknowledge nothing. It reports the stall, and hands over to a follower that the others would
// elect. Only the followers can tell: the leader knows neither their disks nor their links.
#include <algorithm>
#include <utility>

#include "actors/raft_peer/quorum.hpp"
#include "actors/raft_peer/raft_core.hpp"

namespace troupe::actors::raft {

nanoseconds raft_core::write_wait(time_point now) const {
  return writes_.empty() ? nanoseconds{0} : now - writes_.front().since;
}

nanoseconds raft_core::disk_stall_timeout() const {
  return std::max(options_.election_timeout_max, options_.disk_stall_min);
}

bool raft_core::is_disk_stalled(time_point now) const {
  return write_wait(now) >= disk_stall_timeout();
}

// Unlike write_wait(), without the time in the queue.
nanoseconds raft_core::sync_age(time_point now) const {
  return std::min(write_wait(now), now - last_sync_end_);
}

std::uint32_t raft_core::stall_ms(time_point now) const {
  const auto age = is_disk_stalled(now) ? sync_age(now) : nanoseconds{0};
  return static_cast<std::uint32_t>(age / std::chrono::milliseconds{1});
}

// A slow sync counts for a while, since disks that stall together do not recover at one instant.
nanoseconds raft_core::recent_sync(time_point now) const {
  return now < slowest_sync_end_ + disk_stall_timeout() ? slowest_sync_ : last_sync_;
}

void raft_core::record_sync(time_point now) {
  last_sync_ = sync_age(now);
  last_sync_end_ = now;
  if (last_sync_ >= recent_sync(now)) {
    slowest_sync_ = last_sync_;
    slowest_sync_end_ = now;
  }
}

bool raft_core::outpaces_leader(std::uint32_t leader_stall_ms, time_point now) const {
  constexpr int factor = 3;
  return !std::holds_alternative<leader>(role_) &&
         factor * std::max(recent_sync(now), sync_age(now)) <
             std::chrono::milliseconds{leader_stall_ms};
}

// Otherwise it neither campaigns nor grants a pre-vote, which could end an election that is only
// waiting for a disk.
bool raft_core::can_store_vote(time_point now) const {
  return hard_state_is_durable() && !is_disk_stalled(now);
}

// Polls the voters with a pre-vote, but keeps following, so the leader's lease holds.
bool raft_core::offer_takeover(std::uint32_t leader_stall_ms, time_point now) {
  if (!outpaces_leader(leader_stall_ms, now) || !is_voter(options_.self.value) ||
      !may_vote_or_stand())
    return false;
  if (now >= takeover_poll_due_) {
    takeover_poll_due_ = now + options_.heartbeat_interval;
    send_vote_requests(true, true, leader_stall_ms);
  }
  return has_takeover_support(now);
}

bool raft_core::has_takeover_support(time_point now) const {
  const auto others = std::ranges::count_if(takeover_support_, [&](const auto& granted) {
    return is_voter(granted.first) && now < granted.second + options_.election_timeout_min;
  });
  return std::cmp_greater_equal(others + 1, majority(servers_.voters().size()));
}

}  // namespace troupe::actors::raft
