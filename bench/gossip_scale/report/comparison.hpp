// The experiments of `gossip_scale report`: three scenarios under each of five detectors.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bench/gossip_scale/report/report_options.hpp"
#include "bench/gossip_scale/scenario.hpp"
#include "bench/gossip_scale/steady_bandwidth.hpp"

namespace troupe::gossip_scale {

struct repeated_scenario {
  scenario what;  // without a detector's settings
  std::uint64_t runs = 1;
  std::vector<nanoseconds> anomaly_intervals{};  // of successive runs, repeated
};

struct comparison_plan {
  repeated_scenario crashes;
  repeated_scenario loss_only;
  repeated_scenario slow_members;
};

// Depends on neither the cores nor the clock, so that a command always gives the same page.
comparison_plan plan_comparison(const report_options& options);

struct compared_detector {
  std::string name;
  swim::swim_settings settings;
  std::optional<messages::exclusion_timing> exclusion{};
  // Sums over the runs of each scenario.
  figures crashes{};
  figures loss_only{};
  figures slow_members{};
  steady_bandwidth idle{};
};

// Not measured yet. Consul's is the first, and troupe's two are the last.
std::vector<compared_detector> compared_detectors();

// Nothing if `stop` was set.
std::optional<std::vector<compared_detector>> run_comparison(const report_options& options,
                                                             const std::atomic<bool>& stop);

}  // namespace troupe::gossip_scale
