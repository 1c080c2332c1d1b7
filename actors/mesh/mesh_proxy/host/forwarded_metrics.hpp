// Carries the metrics of sidecar hosts into their agent's registry.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "actors/telemetry/metrics.hpp"
#include "messages/mesh/sidecar_host.pb.h"

namespace troupe::actors::mesh_proxy {

class metrics_exporter {
 public:
  // Adds what has changed since the last call.
  void collect(const metrics_registry& from, messages::SidecarFrame::Heartbeat& to);
  // The next call lists every series, for a new agent. It repeats no increase.
  void restart() { lists_all_ = true; }

 private:
  // By position: a registry only appends.
  std::vector<double> gauges_;
  std::vector<metric_sums> counters_;
  bool lists_all_ = false;
};

// Open connections add up over the hosts. Any other gauge is that of the host that knows it.
class metrics_importer {
 public:
  explicit metrics_importer(metrics_registry& into) : into_(into) {}

  void add(std::uint64_t host, const messages::SidecarFrame::Heartbeat& heartbeat);
  void forget(std::uint64_t host);

 private:
  struct shares {
    bool is_sum = false;
    std::map<std::uint64_t, double> by_host;

    double value() const;
  };

  metrics_registry& into_;
  std::map<gauge_metric*, shares> gauges_;
};

}  // namespace troupe::actors::mesh_proxy
