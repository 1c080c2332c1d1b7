#include "actors/raft_peer/cluster_guard.hpp"

namespace troupe::actors::raft {

admission admit(const storage::cluster_identity& own, bool has_log,
                const messages::RaftMessage& message) {
  // Without an ID on either side, the cluster is being upgraded or bootstrapped.
  if (own.id != 0 && message.cluster_id() != 0 && own.id != message.cluster_id())
    return admission::other_cluster;
  if (message.generation() < own.generation)
    return admission::sender_missed_recovery;
  const bool is_from_leader = message.has_append_entries() || message.has_install_snapshot();
  if (message.generation() > own.generation) {
    if (!is_from_leader)
      return admission::missed_recovery;
    return has_log ? admission::refetch : admission::adopt;
  }
  // A server with a log learns the ID from that log, not from the first leader that claims it.
  if (is_from_leader && !has_log && own.id == 0 && message.cluster_id() != 0)
    return admission::adopt;
  return admission::accept;
}

}  // namespace troupe::actors::raft
