// Measures candidate settings in the simulator, and chooses one. tune/README.md has the method.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bench/gossip_scale/scenario.hpp"
#include "bench/gossip_scale/tune/tune_options.hpp"

namespace troupe::gossip_scale {

struct candidate {
  swim::swim_settings settings;
  // Medians, from a crash. Infinite if some crash did not reach every member.
  double first_detection_s = 0;
  double dissemination_s = 0;
  double bytes_per_second = 0;
  // False positives a day in the pool.
  double from_pauses = 0;
  std::optional<double> from_loss{};  // simulated only for those in contention
  bool is_loss_a_bound = false;       // too few to count, and no way to extrapolate

  double false_positives() const { return from_pauses + from_loss.value_or(0); }
};

struct fault_outcomes {
  std::uint32_t rack_members = 0;
  figures rack;
  figures one_way_loss;
  figures flapping;
};

inline constexpr double one_way_loss_share = 0.8;
inline constexpr std::chrono::minutes fault_duration{5};

class settings_search {
 public:
  // Once `stop` is set, all results are meaningless.
  settings_search(tune_options options, const std::atomic<bool>& stop)
      : options_(std::move(options)), stop_(&stop) {}

  std::vector<swim::swim_settings> grid() const;
  candidate measure(const swim::swim_settings& settings);
  void measure_loss(candidate& one) const;
  // Lowers the limit on false positives to those of `one`, and returns the limit.
  double tolerate_no_more_than(const candidate& one);
  bool is_tolerated(const candidate& one) const;
  // Sorts them by detection time. Null if none is tolerated.
  const candidate* choose(std::vector<candidate>& all) const;
  fault_outcomes try_faults(const swim::swim_settings& settings) const;
  scenario pool_with(const swim::swim_settings& settings) const;
  figures run_seeds(const scenario& what, std::uint64_t runs, std::uint64_t first = 0) const;

 private:
  struct loss_sample {
    double loss = 0;
    double probes = 0;
    std::uint64_t failures = 0;
    bool is_saturated = false;
  };

  struct loss_estimate {
    double per_probe = 0;
    bool is_bound = false;
  };

  loss_sample sample_loss(const swim::swim_settings& settings, double loss) const;
  loss_estimate failures_per_probe(const swim::swim_settings& settings) const;
  nanoseconds detection_time_max(const swim::swim_settings& settings) const;
  double idle_bandwidth(const swim::swim_settings& settings);

  tune_options options_;
  const std::atomic<bool>* stop_;
  std::map<nanoseconds, double> bandwidth_by_probe_interval_;
};

}  // namespace troupe::gossip_scale
