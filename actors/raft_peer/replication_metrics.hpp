// The leader's metrics for each follower, from the send times that its responses echo.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "actors/raft_peer/raft_core.hpp"
#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::raft {

class replication_metrics {
 public:
  explicit replication_metrics(metrics_registry& all) : all_(all) {}

  // Before the core receives it.
  void observe(const messages::RaftMessage& message, const raft_core& core, time_point now);
  void retire_removed(const messages::RaftConfiguration& configuration);

 private:
  struct peer {
    peer(metrics_registry& all, const std::string& id);

    metric_labels labels;
    sample_metric& heartbeat;
    sample_metric& append;
    counter_metric& entries;
    sample_metric& snapshot;
    std::pair<std::uint64_t, std::uint64_t> transfer;  // of a snapshot: term and number
    time_point transfer_began;
  };

  metrics_registry& all_;
  std::map<std::string, peer> peers_;
};

}  // namespace troupe::actors::raft
