#include "bench/gossip_scale/report/comparison.hpp"

#include <algorithm>
#include <cmath>

#include "bench/gossip_scale/named_settings.hpp"
#include "bench/gossip_scale/progress_line.hpp"
#include "bench/gossip_scale/run_many.hpp"

namespace troupe::gossip_scale {

namespace {

using namespace std::chrono_literals;

scenario under(const compared_detector& detector, scenario what) {
  what.settings = detector.settings;
  what.exclusion = detector.exclusion;
  return what;
}

// Faults at a fixed time would always meet the same phase of the leader's periodic decision.
nanoseconds phase_of(std::uint64_t run) {
  return 1ms * static_cast<std::int64_t>((500 + run * 618) % 1000);
}

}  // namespace

comparison_plan plan_comparison(const report_options& options) {
  // Loss causes suspicions, whose gossip makes a virtual second dearer.
  const double cost = std::max(1.0, std::pow(options.loss / 0.07, 2));
  const auto runs = [&](double wanted) {
    return static_cast<std::uint64_t>(std::max(1L, std::lround(wanted * options.effort)));
  };
  scenario pool;
  pool.members = options.members;
  pool.network.loss = options.loss;
  pool.quiesce = 3s;
  pool.measures_discovery = true;

  auto crashes = pool;
  crashes.crashes = std::clamp(pool.members / 128, 1U, 20U);
  crashes.ends_when_out = true;
  const double crash_runs = std::min(120.0 / crashes.crashes, 30'000 / cost / pool.members);

  auto loss_only = pool;
  loss_only.members = std::min(pool.members, 1000U);
  const double seconds = 600'000 / cost / loss_only.members;
  const double seconds_per_run = std::clamp(seconds, 60.0, 600.0);
  loss_only.duration = std::chrono::seconds(std::lround(seconds_per_run));

  // The Lifeguard paper's interval experiment, at its pool size. Results vary widely with the
  // interval, so no single one would be fair.
  auto slow = pool;
  slow.members = std::min(pool.members, 128U);
  slow.handling_time = 10us;
  slow.anomalies = {.members = std::max(1U, slow.members / 4), .length = 16'384ms};
  const auto slow_runs = runs(10 / std::sqrt(cost));
  std::vector<nanoseconds> intervals{1ms, 4ms, 16ms, 64ms, 256ms};
  intervals.resize(std::min<std::size_t>(intervals.size(), slow_runs));

  return {{crashes, runs(crash_runs)},
          {loss_only, runs(seconds / seconds_per_run)},
          {slow, slow_runs, intervals}};
}

std::vector<compared_detector> compared_detectors() {
  const auto preset = [](const char* name) {
    return settings_named(name).value_or(swim::swim_settings{});
  };
  return {{"Consul", preset("consul")},
          {"SWIM", preset("swim")},
          {"Lifeguard", preset("lifeguard")},
          {"troupe, gossip only", preset("lan")},
          {"troupe with exclusion", preset("lan"), messages::exclusion_timing{}}};
}

std::optional<std::vector<compared_detector>> run_comparison(const report_options& options,
                                                             const std::atomic<bool>& stop) {
  const auto plan = plan_comparison(options);
  auto detectors = compared_detectors();
  std::vector<planned_run> runs;
  std::vector<figures*> sums;  // of each run
  const auto add = [&](const repeated_scenario& repeated, figures compared_detector::*sum) {
    for (std::uint64_t run = 0; run < repeated.runs; ++run) {
      auto what = repeated.what;
      what.quiesce += phase_of(run);
      if (const auto& intervals = repeated.anomaly_intervals; !intervals.empty())
        what.anomalies.interval = intervals[run % intervals.size()];
      for (auto& detector : detectors) {
        runs.push_back({under(detector, what), options.seed + run});
        sums.push_back(&(detector.*sum));
      }
    }
  };
  // The longest runs first, so that no core is left alone with one at the end.
  add(plan.loss_only, &compared_detector::loss_only);
  add(plan.slow_members, &compared_detector::slow_members);
  add(plan.crashes, &compared_detector::crashes);
  // The runs differ too much in length for an estimate of the time left.
  const auto progress = [](double done, std::size_t all, double) { show_runs_done(done, all); };
  const auto report =
      run_all(runs, static_cast<unsigned>(options.cores), stop, {.progress = progress});
  for (auto& detector : detectors) {
    if (!stop)
      detector.idle = measure_steady_bandwidth(under(detector, plan.crashes.what), stop);
  }
  clear_progress();
  if (stop)
    return std::nullopt;
  for (std::size_t i = 0; i < runs.size(); ++i)
    sums[i]->add(report.done[i]);
  return detectors;
}

}  // namespace troupe::gossip_scale
