// What `gossip_scale report` says about a finished comparison.
#pragma once

#include <string>
#include <vector>

#include "bench/gossip_scale/report/comparison.hpp"

namespace troupe::gossip_scale {

// One sentence of plain text.
std::string report_answer(const report_options& options,
                          const std::vector<compared_detector>& detectors);

std::string report_page(const report_options& options,
                        const std::vector<compared_detector>& detectors);

}  // namespace troupe::gossip_scale
