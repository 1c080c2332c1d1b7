// The actor of sessions.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/proposal.pb.h"

namespace troupe::actors {

// What depends on the leader's clock: how long sessions live and locks stay refused. Locks,
// transactions and the commands of sessions pass it on their way to the raft_peer.
using session_keeper_actor =
    caf::typed_actor<caf::replies_to<m::SessionRenew>::with<m::Sessions>,
                     caf::replies_to<m::Propose>::with<m::CommandResult>,
                     // From the state machine: sessions that began or ended, locks that were lost.
                     caf::reacts_to<m::ChangeSet>>;

static_assert(are_told_who_asks<session_keeper_actor>);

template <>
struct handler<answerer::session_keeper> : std::type_identity<session_keeper_actor> {};

}  // namespace troupe::actors
