// Keeps the histories of two clusters apart. Raft matches logs by index and term alone, and every
// cluster begins with the same ones. Pure.
#pragma once

#include <cstdint>

#include "actors/raft_peer/raft_options.hpp"
#include "messages/cluster/raft.pb.h"
#include "storage/data_dir/cluster_identity.hpp"

namespace troupe::actors::raft {

enum class admission : std::uint8_t {
  accept,
  adopt,  // accept, after taking the sender's ID and generation
  other_cluster,
  sender_missed_recovery,
  missed_recovery,   // this server did; it waits for the recovered cluster to have a leader
  recovered_leader,  // this server did, and the sender leads: recovery_claim decides
  conflict,          // both sides of a recovery have had a quorum since; the operator chooses
};

admission admit(const storage::cluster_identity& own, bool has_log,
                const messages::RaftMessage& message);

// Without a sign of its quorum for this long, a server takes it for lost.
nanoseconds quorum_loss_timeout(nanoseconds election_timeout);

// A recovered leader claims that this server's cluster has lost its quorum. A recovered copy of a
// healthy cluster claims the same, so the server watches its own cluster before it gives up data.
class recovery_claim {
 public:
  enum class verdict : std::uint8_t { undecided, quorum_is_live, quorum_is_lost };

  // For each message of that leader. `quorum_at`: the own cluster's latest sign of a quorum.
  verdict observe(time_point now, time_point quorum_at, nanoseconds election_timeout);

 private:
  time_point first_seen_;
  time_point last_seen_ = time_point::min();
};

}  // namespace troupe::actors::raft
