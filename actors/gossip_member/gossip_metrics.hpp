// What one gossip pool counts, under memberlist's and serf's names, each with the pool's network as
// a label.
#pragma once

#include <cstdint>
#include <string>

#include "actors/gossip_member/gossip_pool.hpp"
#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::gossip {

struct gossip_metrics {
  gossip_metrics(metrics_registry& all, const std::string& network);

  // A member that came, changed or went.
  void count(serf::member_event_kind kind) const;
  void set(const serf::serf_stats& stats) const;
  void add(const pool_output::measurements& measured) const;
  void update(const gossip_pool& pool, swim::time_point now);

  counter_metric& received_bytes;  // a count each is a packet
  counter_metric& sent_bytes;
  counter_metric& streams_accepted;
  counter_metric& streams_dialled;
  counter_metric& events;
  counter_metric& queries;
  gauge_metric& health_score;
  sample_metric& gossip_time;
  sample_metric& push_pull_time;
  counter_metric& stream_bytes;
  sample_metric& append_time;
  sample_metric& compact_time;

 private:
  // Follows a counter of a core.
  struct total {
    explicit total(counter_metric& into) : metric(into) {}
    void set(std::uint64_t count);

    counter_metric& metric;
    std::uint64_t counted = 0;
  };

  counter_metric& joined_;
  counter_metric& updated_;
  counter_metric& failed_;
  counter_metric& left_;
  counter_metric& reaped_;
  gauge_metric& alive_members_;
  gauge_metric& failed_members_;
  gauge_metric& left_members_;
  total suspicions_;
  total flaps_;
  total alives_;
  total deaths_;
  total degraded_probes_;
  total degraded_timeouts_;
  sample_metric& probe_time_;
  sample_metric& coordinate_move_;
  sample_metric& sent_;
  sample_metric& received_;
  sample_metric& broadcasts_;
  sample_metric& intent_queue_;
  sample_metric& event_queue_;
  sample_metric& query_queue_;
  swim::time_point queues_due_;
};

}  // namespace troupe::actors::gossip
