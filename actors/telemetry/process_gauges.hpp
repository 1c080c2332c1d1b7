// This process as gauges: its memory, its version and the age of its state. The values are taken
// when they are about to be shown.
#pragma once

#include <chrono>
#include <vector>

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors {

class process_gauges {
 public:
  explicit process_gauges(metrics_registry& metrics);

  void update(std::chrono::milliseconds state_age);

 private:
  gauge_metric& allocated_;
  gauge_metric& from_system_;
  gauge_metric& resident_;
  gauge_metric& state_age_;
  gauge_metric& cache_limit_;
  std::vector<gauge_metric*> cache_bytes_;  // by cache_kind
};

}  // namespace troupe::actors
