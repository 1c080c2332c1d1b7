// Which writes a leader refuses for disk space or a quota. It decides before it proposes, by the
// applied state, so only the writes in flight can exceed a quota.
#pragma once

#include <cstdint>

#include "actors/cluster_view/state_space.hpp"
#include "messages/proposal.pb.h"
#include "messages/result.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::actors::raft {

// This server takes only what deletes, revokes, or keeps health true.
bool is_low_on_space(const state_space& space);

// `in_flight`: the bytes of proposals that are not applied yet. It reads the state only if a limit
// is near or set.
messages::result<void> admit_write(const messages::Propose& request, std::uint64_t in_flight,
                                   const state_space& space, const storage::environment& state);

}  // namespace troupe::actors::raft
