// What `gossip_scale tune` prints and plots.
#pragma once

#include <string>
#include <vector>

#include "bench/gossip_scale/tune/search.hpp"

namespace troupe::gossip_scale {

struct tune_result {
  std::vector<candidate> all;  // by detection time
  candidate current;
  const candidate* chosen = nullptr;  // in `all`; null: none is tolerated
  double tolerated = 0;               // false positives a day
  fault_outcomes current_faults;
  fault_outcomes chosen_faults;
};

std::string tune_report(const tune_options& options, const tune_result& result);
// False: a file could not be written.
bool write_tune_plots(const tune_options& options, const tune_result& result);

}  // namespace troupe::gossip_scale
