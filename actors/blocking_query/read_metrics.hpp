// What a server's readers count and measure.
#pragma once

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::reads {

struct read_metrics {
  explicit read_metrics(metrics_registry& all)
      : queries(all.counter({"rpc.query"}, "Reads that this server was asked for.")),
        blocking(all.gauge({"rpc.queries_blocking"}, "Blocking queries that wait here.")),
        confirmations(all.sample({"rpc.consistentRead"},
                                 "Time until the servers agree that a read shows the newest state, "
                                 "in milliseconds.")) {}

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
