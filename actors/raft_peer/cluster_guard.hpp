// Keeps the histories of two clusters apart. Raft matches logs by index and term alone, and every
// cluster begins with the same ones. Pure.
#pragma once

#include <cstdint>

#include "messages/cluster/raft.pb.h"
#include "storage/data_dir/cluster_identity.hpp"

namespace troupe::actors::raft {

enum class admission : std::uint8_t {
  accept,
  adopt,  // accept, after taking the sender's ID and generation
  other_cluster,
  sender_missed_recovery,
  missed_recovery,  // this server did; it waits for the recovered cluster to have a leader
  refetch,          // this server did, and the sender leads: its log may hold abandoned entries
};

admission admit(const storage::cluster_identity& own, bool has_log,
                const messages::RaftMessage& message);

}  // namespace troupe::actors::raft
