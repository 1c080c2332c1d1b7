// What a server's readers count and measure.
#pragma once

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::reads {

struct read_metrics {
  explicit read_metrics(metrics_registry& all)
      : queries(all.counter({"rpc.query"}, "Read requests received by this server.")),
        blocking(all.gauge({"rpc.queries_blocking"},
                           "Blocking queries currently waiting on this server.")),
        confirmations(all.sample(
            {"rpc.consistentRead"},
            "Time to confirm with a quorum that a read is consistent, in milliseconds.")) {}

  counter_metric& queries;
  gauge_metric& blocking;
  sample_metric& confirmations;
};

// One of them for as long as it lives.
class counted_among {
 public:
  explicit counted_among(gauge_metric& all) : all_(&all) { all_->add(1); }
  ~counted_among() { all_->add(-1); }
  counted_among(const counted_among&) = delete;
  counted_among& operator=(const counted_among&) = delete;

 private:
  gauge_metric* all_;
};

}  // namespace troupe::actors::reads
