// Which writes may use the disk reserve: those that delete, revoke, or keep health true.
#pragma once

#include <algorithm>

#include "messages/command.pb.h"
#include "messages/error_reason.hpp"
#include "messages/kv/kv_history.pb.h"
#include "messages/proposal.pb.h"

namespace troupe::actors::raft {

inline bool may_use_reserve(const messages::Propose& request) {
  using messages::Command;
  using messages::KvWrite;
  const auto& command = request.command();
  const bool is_from_agent = request.context().this_node() || request.context().has_other_node();
  switch (command.kind_case()) {
    case Command::kKv: {
      const auto verb = command.kv().verb();
      return verb != KvWrite::SET && verb != KvWrite::CAS && verb != KvWrite::LOCK;
    }
    case Command::kTxn:
      return std::ranges::all_of(command.txn().ops(), [&](const messages::TxnOp& op) {
        const auto& verb = op.kv().verb();
        return op.has_kv() ? verb != "set" && verb != "cas" && verb != "lock"
                           : is_from_agent || op.node().verb().starts_with("delete") ||
                                 op.service().verb().starts_with("delete") ||
                                 op.check().verb().starts_with("delete");
      });
    case Command::kKvTracking:
      return command.kv_tracking().verb() != messages::KvTrackingWrite::TRACK;
    case Command::kAcl:
      return !command.acl().token_set().create() && !command.acl().policy_set().create() &&
             !command.acl().role_set().create();
    case Command::kDeregister:
    case Command::kSessionDestroy:
    case Command::kQueryDelete:
    case Command::kConfigEntryDelete:
    case Command::kIntention:
    case Command::kNodeTrust:
    case Command::kJoinTokenRevoke:
    case Command::kObservedConnectionsClear:
    case Command::kClusterAdopt:
      return true;
    case Command::kKvApply:
    case Command::kSessionCreate:
    case Command::kCoordinates:
    case Command::kConnectionsObserved:
    case Command::kRestore:
    case Command::kNewerRestore:
    case Command::kLevel9Restore:
      return false;
    default:
      return is_from_agent;
  }
}

inline messages::failure low_space_failure() {
  return {messages::errc::failed,
          "the servers' disks are full, so only deletes and health updates are accepted: free "
          "space on the servers that `troupe status` lists",
          messages::error_reason::disk_full};
}

}  // namespace troupe::actors::raft
