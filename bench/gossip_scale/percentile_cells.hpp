// Percentiles of seconds in a table, with the maximum in place of one that has too few samples.
#pragma once

#include <string>
#include <vector>

#include <fmt/core.h>

#include "bench/gossip_scale/statistics.hpp"

namespace troupe::gossip_scale {

class percentile_cells {
 public:
  std::string cell(const std::vector<double>& seconds, double percent) {
    if (seconds.empty())
      return "-";
    const bool is_maximum = !has_samples_for(seconds.size(), percent);
    has_maximum_ = has_maximum_ || is_maximum;
    return fmt::format("{:.2f} s{}", percentile_or_max(seconds, percent), is_maximum ? "*" : "");
  }

  // A line for the end of the table, if a cell needs it.
  const char* footnote() const {
    return has_maximum_
               ? "* the maximum, because a median needs 6 samples and p99 300; raise -runs\n"
               : "";
  }

 private:
  bool has_maximum_ = false;
};

}  // namespace troupe::gossip_scale
