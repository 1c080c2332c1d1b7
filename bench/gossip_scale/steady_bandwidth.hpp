// The long-run traffic of an idle agent. A scenario's own counters cannot show it: in a large pool
// the first periodic push/pull is due only after several minutes.
#pragma once

#include <atomic>

#include "bench/gossip_scale/scenario.hpp"

namespace troupe::gossip_scale {

// Bytes that one member sends per second, compressed and not encrypted.
struct steady_bandwidth {
  double packets = 0;    // with UDP and IP headers
  double push_pull = 0;  // without TCP and IP headers

  double total() const { return packets + push_pull; }
};

// Uses the scenario's size, settings and network, but neither its faults nor its duration.
// The result is incomplete once `stop` is set.
steady_bandwidth measure_steady_bandwidth(const scenario& what, const std::atomic<bool>& stop);

}  // namespace troupe::gossip_scale
