// The actors that look after a datacenter's servers and snapshots.
#pragma once

#include <memory>
#include <vector>

#include "actors/rpc/interface.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/cluster/autopilot.pb.h"
#include "messages/cluster/monitor.pb.h"
#include "messages/cluster/restore.pb.h"
#include "messages/cluster/restore_report.pb.h"
#include "messages/gossip/gossip.pb.h"
#include "messages/proposal.pb.h"

namespace troupe::messages {
class ConfigEntry;  // NOLINT(readability-identifier-naming)
}

namespace troupe::actors {

// The leader's settings that a reload replaces.
struct reloaded_duties {
  m::Node self;
  std::vector<std::shared_ptr<const m::ConfigEntry>> bootstrap_entries;
};

// What only the leader does: members into the catalog, the first certificate authority, tombstones.
using leader_duties_actor = caf::typed_actor<
    // From the gossip_member: who came, changed, failed or left.
    caf::reacts_to<m::MemberEvent>,
    // From the state machine: the whole state is another one.
    caf::reacts_to<m::ChangeSet>,
    // From the node.
    caf::reacts_to<reloaded_duties>>;

// Which servers the datacenter has: tells the links, begins a fresh datacenter, and where this
// server leads brings who came or left into the Raft configuration. On client agents it only tells.
using server_keeper_actor = caf::typed_actor<
    // From the gossip_member.
    caf::reacts_to<m::MemberEvent>>;

// How the servers do, and what operators do to them. It judges and cleans up on the leader alone.
using autopilot_actor =
    caf::typed_actor<caf::replies_to<m::AutopilotStateQuery>::with<m::AutopilotState>,
                     caf::replies_to<m::RaftServersQuery>::with<m::RaftServerRows>,
                     caf::replies_to<m::UpgradeStatusQuery>::with<m::UpgradeStatus>,
                     caf::replies_to<m::OperateRaft>::with<m::Done>>;

// Saved states on their way to who asked for them, in files of this server. Detached.
using archive_keeper_actor =
    caf::typed_actor<caf::replies_to<m::ReadArchive>::with<m::ArchivePiece>>;

// Brings a saved state from a file of this agent into the servers. Detached: it reads files.
using state_restorer_actor = caf::typed_actor<
    // From the gateway. Answered once the state is in use; any failure leaves the one before.
    caf::replies_to<m::RestoreArchive>::with<m::RestoreReport>>;

static_assert(are_told_who_asks<autopilot_actor, archive_keeper_actor, state_restorer_actor>);

using cluster_monitor_actor =
    caf::typed_actor<caf::reacts_to<m::MemberEvent>,
                     caf::replies_to<m::ForgetCluster>::with<m::Done>,
                     caf::replies_to<m::DiscardCluster>::with<m::ClusterDiscarded>>;

template <>
struct handler<answerer::autopilot> : std::type_identity<autopilot_actor> {};
template <>
struct handler<answerer::archives> : std::type_identity<archive_keeper_actor> {};
template <>
struct handler<answerer::cluster_monitor> : std::type_identity<cluster_monitor_actor> {};

}  // namespace troupe::actors

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::reloaded_duties)
