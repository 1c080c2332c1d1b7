#include "actors/raft_peer/raft_metrics.hpp"

#include <utility>

#include "messages/command.pb.h"

namespace troupe::actors::raft {

using kind = messages::Command::KindCase;
using messages::AclWrite;

void record_restore(metrics_registry& all, std::chrono::duration<double, std::milli> time) {
  all.gauge({"raft.fsm.lastRestoreDuration"},
            "Duration of the last restore from a Raft snapshot, in milliseconds.")
      .set(time.count());
}

raft_metrics::raft_metrics(metrics_registry& all)
    : applies(all.counter({"raft.apply"}, "Commands appended to the log by the leader.")),
      commit_time(
          all.sample({"raft.commitTime"}, "Time to commit a Raft log entry, in milliseconds.")),
      log_write_time(
          all.sample({"raft.leader.dispatchLog"},
                     "Time to write and fsync a batch of Raft log entries, in milliseconds.")),
      log_write_entries(all.gauge({"raft.leader.dispatchNumLogs"},
                                  "Raft log entries written in the last batch.")),
      follower_write_time(
          all.sample({"raft.rpc.appendEntries.storeLogs"},
                     "Time for the leader to write and fsync Raft log entries, in milliseconds.")),
      apply_batch_time(all.sample({"raft.fsm.applyBatch"},
                                  "Time to apply a batch of entries, in milliseconds.")),
      apply_batch_entries(all.sample({"raft.fsm.applyBatchNum"}, "Entries applied in one batch.")),
      last_batch_entries(all.gauge({"raft.commitNumLogs"}, "Entries applied in the last batch.")),
      follower_silence(
          all.sample({"raft.leader.lastContact"},
                     "Time since the leader last had contact with a voter, in milliseconds.")),
      became_leader(all.counter({"raft.state.leader"}, "Elections won.")),
      became_candidate(all.counter({"raft.state.candidate"}, "Elections started.")),
      became_follower(all.counter({"raft.state.follower"}, "Times this server became a follower.")),
      is_leader(all.gauge({"server.isLeader"}, "1 if this server is the leader, else 0.")),
      applied_index(all.gauge({"raft.applied_index"}, "Index of the last entry applied.")),
      last_index(all.gauge({"raft.last_index"}, "Index of the last entry in the log.")),
      storage_wait(
          all.gauge({"raft.storage.wait"},
                    "Age of the oldest unfinished log write or apply batch, in milliseconds.")),
      disk_handovers(
          all.counter({"raft.storage.handovers"},
                      "Leadership transfers started because this server's disk stalled.")),
      heartbeat_timeouts(all.counter({"raft.transition.heartbeat_timeout"},
                                     "Times this follower campaigned because it heard no leader.")),
      lease_timeouts(all.counter({"raft.transition.leader_lease_timeout"},
                                 "Times this leader stepped down for lack of a quorum.")),
      peers(all.gauge({"raft.peers"}, "Servers in the Raft configuration.")),
      oldest_entry_age(all.gauge({"raft.leader.oldestLogAge"},
                                 "Age of the leader's oldest log entry, in milliseconds.")),
      install_time(all.sample({"raft.rpc.installSnapshot"},
                              "Time to receive and install a snapshot, in milliseconds.")),
      peer_saturation(all.sample({"raft.thread.main.saturation"},
                                 "Share of time spent on Raft's messages and proposals.")),
      apply_saturation(
          all.sample({"raft.thread.fsm.saturation"}, "Share of time spent applying entries.")),
      kv_(all.sample({"kvs.apply"}, "Time to apply a KV write, in milliseconds.")),
      txn_(all.sample({"txn.apply"}, "Time to apply a transaction, in milliseconds.")),
      register_(all.sample({"catalog.register"},
                           "Time to apply a catalog registration, in milliseconds.")),
      deregister_(all.sample({"catalog.deregister"},
                             "Time to apply a catalog deregistration, in milliseconds.")),
      session_(all.sample({"session.apply"}, "Time to apply a session write, in milliseconds.")),
      query_(all.sample({"prepared-query.apply"},
                        "Time to apply a prepared query write, in milliseconds.")),
      entry_set_(all.sample({"config_entry.apply"},
                            "Time to apply a config entry write, in milliseconds.")),
      entry_delete_(all.sample({"config_entry.delete"},
                               "Time to apply a config entry deletion, in milliseconds.")) {
  for (const auto& [of, path] : {std::pair{AclWrite::kTokenSet, "acl.token.upsert"},
                                 {AclWrite::kTokenDelete, "acl.token.delete"},
                                 {AclWrite::kPolicySet, "acl.policy.upsert"},
                                 {AclWrite::kPolicyDelete, "acl.policy.delete"},
                                 {AclWrite::kRoleSet, "acl.role.upsert"},
                                 {AclWrite::kRoleDelete, "acl.role.delete"},
                                 {AclWrite::kAuthMethodSet, "acl.authmethod.upsert"},
                                 {AclWrite::kAuthMethodDelete, "acl.authmethod.delete"},
                                 {AclWrite::kBindingRuleSet, "acl.bindingrule.upsert"},
                                 {AclWrite::kBindingRuleDelete, "acl.bindingrule.delete"},
                                 {AclWrite::kLogout, "acl.logout"}})
    acl_[of] = &all.sample({path}, "Time to apply a write of this type, in milliseconds.");
}

sample_metric* raft_metrics::time_of(const messages::Command& command) const {
  switch (command.kind_case()) {
    case kind::kKv:
    case kind::kKvApply:
    case kind::kLevel10KvApply:
      return &kv_;
    case kind::kTxn:
    case kind::kNewerTxn:
      return &txn_;
    case kind::kRegister:
    case kind::kNewerRegister:
    case kind::kRegistrations:
      return &register_;
    case kind::kDeregister:
      return &deregister_;
    case kind::kSessionCreate:
    case kind::kSessionDestroy:
      return &session_;
    case kind::kQuerySet:
    case kind::kQueryDelete:
      return &query_;
    case kind::kConfigEntrySet:
    case kind::kNewerConfigEntrySet:
      return &entry_set_;
    case kind::kConfigEntryDelete:
      return &entry_delete_;
    case kind::kAcl: {
      const auto found = acl_.find(command.acl().kind_case());
      return found == acl_.end() ? nullptr : found->second;
    }
    default:
      return nullptr;
  }
}

}  // namespace troupe::actors::raft
