// `simulate -exclusion`: what a caller of service discovery sees under each detector.
#pragma once

#include <string>
#include <vector>

#include "bench/gossip_scale/simulate_report.hpp"

namespace troupe::gossip_scale {

struct detector_report {
  std::string name;
  std::vector<pool_report> pools;
};

// That a member sends, uncompressed, with the headers of encryption, UDP and IP.
double sent_bytes_per_second(const figures& sum, std::uint32_t members);

void print_discovery_table(const std::vector<detector_report>& detectors);
bool write_discovery_plots(const std::string& folder,
                           const std::vector<detector_report>& detectors);

}  // namespace troupe::gossip_scale
