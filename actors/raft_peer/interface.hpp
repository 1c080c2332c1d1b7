// The actors that replicate the log and apply it.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/proposal.pb.h"

namespace troupe::actors {

// Makes the Raft log and the hard state durable: one commit a message.
using log_writer_actor = caf::typed_actor<
    // Answered once all of it is durable; answers come in order.
    caf::replies_to<m::AppendToLog>::with<m::LogPersisted>,
    // Forgets entries that a durable snapshot covers.
    caf::reacts_to<m::CompactLog>,
    // Forgets all, for a snapshot that was received.
    caf::replies_to<m::ResetLog>::with<m::LogReset>>;

// The only writer of the replicated state: applies what is committed, one transaction a message.
using state_machine_actor =
    caf::typed_actor<caf::replies_to<m::ApplyEntries>::with<m::Applied>,
                     // From now on the sender is sent a ChangeSet after every batch.
                     caf::reacts_to<m::SubscribeToChanges>,
                     // A durable snapshot of everything applied.
                     caf::replies_to<m::TakeSnapshot>::with<m::SnapshotTaken>>;

// What the raft_peer asks of it besides: log and state become what the received snapshot holds.
using installing_state_machine_actor =
    state_machine_actor::extend<caf::replies_to<m::InstallReceived>::with<m::SnapshotInstalled>,
                                // Before a log write that the volume may have no room for.
                                caf::replies_to<m::AwaitSpace>::with<m::SpaceReviewed>>;

// What a raft_peer takes from other nodes, by a link. Commands are none of it: they come to a
// router, which looks at what is asked and by whom.
using distant_raft_peer_actor = caf::typed_actor<
    // A peer's half of the protocol. Never answered: replies are messages too.
    caf::reacts_to<m::RaftMessage>,
    // Answered once this server's state is new enough for a default or consistent read that began
    // before; a follower asks the leader. Waits for a leader as proposals do.
    caf::replies_to<m::ReadIndexQuery>::with<m::ReadIndexReply>,
    caf::replies_to<m::RaftStatusQuery>::with<m::RaftStatus>,
    // Once a fresh datacenter's first servers have found each other: one of them is promised to be
    // the one that says who they are, and says it; errc::conflict if this one knows of any.
    caf::replies_to<m::PromiseBootstrap>::with<m::BootstrapPromise>,
    caf::replies_to<m::BootstrapRaft>::with<m::RaftServersChanged>>;

// Replicates commands among the servers of one datacenter.
using raft_peer_actor = distant_raft_peer_actor::extend<
    // Appends a command; answered once it is committed and applied. Without a leader it waits up to
    // rpc_hold_timeout, then errc::no_leader. errc::bad_request for one that the log must
    // not hold.
    caf::replies_to<m::Propose>::with<m::CommandResult>,
    // From now on the sender is sent LeadershipChanged; the first one at once.
    caf::reacts_to<m::SubscribeToLeadership>>;

// What whoever looks after the servers asks of the leader's raft_peer besides. One change at a
// time: errc::unavailable while another one is under way, errc::not_leader with the leader's id, if
// one is known.
using raft_servers_actor = raft_peer_actor::extend<
    caf::replies_to<m::AddRaftServer>::with<m::RaftServersChanged>,
    caf::replies_to<m::RemoveRaftServer>::with<m::RaftServersChanged>,
    caf::replies_to<m::FinalizeUpgrade>::with<m::RaftServersChanged>,
    caf::replies_to<m::TransferRaftLeadership>::with<m::RaftLeadershipTransferred>>;

template <>
struct handler<answerer::raft_peer> : std::type_identity<raft_peer_actor> {};
template <>
struct handler<answerer::log> : std::type_identity<raft_peer_actor> {};

}  // namespace troupe::actors
