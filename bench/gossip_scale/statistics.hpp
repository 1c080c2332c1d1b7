// Figures of many runs and how sure they are. Values only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace troupe::gossip_scale {

// NaN of none.
double mean_of(const std::vector<double>& values);

// Nearest rank, of a copy; nothing of none is NaN. `percent` from 0 to 100.
double percentile(std::vector<double> values, double percent);

// Whether three samples lie beyond the percentile, so that about 95 % of such samples reach past
// its true value: a median needs 6, p99 300 and p99.9 3,000. `percent` from 50 to 100.
bool has_samples_for(std::size_t samples, double percent);

// The percentile, or the maximum if there are too few samples for it. Output must say which.
double percentile_or_max(const std::vector<double>& values, double percent);

// Of a Poisson count, with 95 % confidence.
double count_upper_bound(std::uint64_t count);

// Where the true value lies with 95 %.
struct bounds {
  double low = 0;
  double high = 0;
};

// Of sum(values) / sum(baseline), both of the same runs in the same order, of which
// strata[i] says under which conditions the i-th was: runs of a stratum are repetitions, strata are
// not drawn by chance. The combined ratio estimate of stratified sampling (Cochran, Sampling
// Techniques, 6.11), normal approximation; strata of one run count as one together. If all values
// are 0, up to 3.7 counts (Poisson). The baseline's sum is not 0.
bounds bounds_of_ratio(const std::vector<double>& values, const std::vector<double>& baseline,
                       const std::vector<std::size_t>& strata);

// Of a percentile, by order statistics; no assumption on the distribution. NaN of none.
bounds bounds_of_percentile(const std::vector<double>& values, double percent);

}  // namespace troupe::gossip_scale
