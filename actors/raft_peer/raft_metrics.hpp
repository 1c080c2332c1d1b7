// What a server's part in the agreement counts and measures; shown as Consul shows it.
#pragma once

#include <chrono>
#include <map>

#include "actors/telemetry/metrics.hpp"
#include "actors/telemetry/timing.hpp"
#include "messages/proposal.pb.h"

namespace troupe::actors::raft {

// The gauge exists from the first restore on.
void record_restore(metrics_registry& all, std::chrono::duration<double, std::milli> time);

struct raft_metrics {
  explicit raft_metrics(metrics_registry& all);

  // How long a command like this took, from its arrival at the leader to its answer; null: not
  // measured.
  sample_metric* time_of(const messages::Command& command) const;

  counter_metric& applies;
  sample_metric& commit_time;
  sample_metric& log_write_time;
  gauge_metric& log_write_entries;
  sample_metric& follower_write_time;
  sample_metric& apply_batch_time;
  sample_metric& apply_batch_entries;
  gauge_metric& last_batch_entries;
  sample_metric& follower_silence;
  counter_metric& became_leader;
  counter_metric& became_candidate;
  counter_metric& became_follower;
  gauge_metric& is_leader;
  gauge_metric& applied_index;
  gauge_metric& last_index;
  gauge_metric& storage_wait;
  counter_metric& disk_handovers;
  counter_metric& heartbeat_timeouts;
  counter_metric& lease_timeouts;
  gauge_metric& peers;
  gauge_metric& oldest_entry_age;
  sample_metric& install_time;
  saturation_meter peer_saturation;
  saturation_meter apply_saturation;

 private:
  sample_metric& kv_;
  sample_metric& txn_;
  sample_metric& register_;
  sample_metric& deregister_;
  sample_metric& session_;
  sample_metric& query_;
  sample_metric& entry_set_;
  sample_metric& entry_delete_;
  std::map<messages::AclWrite::KindCase, sample_metric*> acl_;
};

}  // namespace troupe::actors::raft
