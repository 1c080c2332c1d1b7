#include "actors/raft_peer/cluster_guard.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::actors::raft {

admission admit(const storage::cluster_identity& own, bool has_log,
                const messages::RaftMessage& message) {
  // Without an ID on either side, the cluster is being upgraded or bootstrapped.
  if (own.id != 0 && message.cluster_id() != 0 && own.id != message.cluster_id())
    return admission::other_cluster;
  const bool is_from_leader = message.has_append_entries() || message.has_install_snapshot();
  if (message.generation() < own.generation)
    return is_from_leader ? admission::conflict : admission::sender_missed_recovery;
  if (message.generation() > own.generation) {
    if (message.generation() <= own.rejected_generation)
      return admission::conflict;
    if (!is_from_leader)
      return admission::missed_recovery;
    return has_log ? admission::recovered_leader : admission::adopt;
  }
  // A server with a log learns the ID from that log, not from the first leader that claims it.
  if (is_from_leader && !has_log && own.id == 0 && message.cluster_id() != 0)
    return admission::adopt;
  return admission::accept;
}

// Long enough for a restarted server to reconnect, and for several elections.
nanoseconds quorum_loss_timeout(nanoseconds election_timeout) {
  return std::max<nanoseconds>(std::chrono::seconds{10}, 10 * election_timeout);
}

recovery_claim::verdict recovery_claim::observe(time_point now, time_point quorum_at,
                                                nanoseconds election_timeout) {
  const auto wait = quorum_loss_timeout(election_timeout);
  // Time in which this server was paused or cut off from everyone proves nothing.
  if (std::exchange(last_seen_, now) < now - wait / 2)
    first_seen_ = now;
  // An earlier sign may be a delayed message of a leader that is gone.
  if (quorum_at > first_seen_ + election_timeout)
    return verdict::quorum_is_live;
  return now - first_seen_ < wait ? verdict::undecided : verdict::quorum_is_lost;
}

}  // namespace troupe::actors::raft
