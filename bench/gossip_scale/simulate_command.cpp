#include "bench/gossip_scale/simulate_command.hpp"

#include <cstdio>
#include <fstream>
#include <utility>

#include <fmt/format.h>

#include "bench/gossip_scale/discovery_report.hpp"
#include "bench/gossip_scale/progress_line.hpp"
#include "bench/gossip_scale/run_many.hpp"
#include "bench/gossip_scale/simulate_options.hpp"
#include "bench/gossip_scale/simulate_report.hpp"

namespace troupe::gossip_scale {

namespace {

pool_report run_pool(const simulate_options& options, std::uint32_t members,
                     const std::atomic<bool>& stop) {
  auto what = options.what;
  what.members = members;
  std::vector<planned_run> plan;
  for (std::uint64_t i = 0; i < options.runs; ++i)
    plan.push_back({what, options.seed + i});
  pool_report made{.members = members, .runs = {}, .sum = {}};
  made.steady = measure_steady_bandwidth(what, stop);
  made.runs =
      run_all(plan, static_cast<unsigned>(options.cores), stop, {.progress = show_progress});
  clear_progress();
  for (const auto& each : made.runs.done)
    made.sum.add(each);
  return made;
}

std::vector<pool_report> run_pools(const simulate_options& options, const std::atomic<bool>& stop) {
  std::vector<pool_report> pools;
  for (const auto members : options.sizes)
    if (auto made = run_pool(options, members, stop); !made.runs.done.empty())
      pools.push_back(std::move(made));
  return pools;
}

// Repeats the runs without exclusion.
int compare_detectors(const simulate_options& options, const std::vector<pool_report>& pools,
                      const std::atomic<bool>& stop) {
  std::vector<detector_report> detectors;
  auto baseline = options;
  baseline.what.exclusion.reset();
  for (const auto& [name, settings] :
       {std::pair("SWIM", swim::swim_settings::paper_swim()),
        std::pair("Lifeguard", swim::swim_settings::paper()),
        std::pair(options.settings_name.c_str(), options.what.settings)}) {
    baseline.what.settings = settings;
    detectors.push_back({name, run_pools(baseline, stop)});
  }
  detectors.push_back({options.settings_name + "+exclusion", pools});
  if (stop) {
    fmt::print(stderr, "interrupted before the comparison was complete\n");
    return 1;
  }
  print_discovery_table(detectors);
  if (options.plot_folder.empty() || write_discovery_plots(options.plot_folder, detectors))
    return 0;
  fmt::print(stderr, "cannot write plots into {}\n", options.plot_folder);
  return 1;
}

}  // namespace

int simulate_command(const std::vector<std::string>& args, const std::atomic<bool>& stop) {
  const auto options = parse_simulate_options(args);
  if (!options) {
    fmt::print(stderr, "{}\n", options.error().detail);
    return 2;
  }
  // Before the runs, which may take hours.
  for (const auto& file : {options->csv_file, options->json_file})
    if (!file.empty() && !std::ofstream{file, std::ios::app}) {
      fmt::print(stderr, "cannot write {}\n", file);
      return 1;
    }
  const auto pools = run_pools(*options, stop);
  if (pools.empty()) {
    fmt::print(stderr, "interrupted before any run completed\n");
    return 1;
  }
  print_table(*options, pools);
  if (const auto written = write_files(*options, pools); !written) {
    fmt::print(stderr, "{}\n", written.error().detail);
    return 1;
  }
  return options->what.exclusion ? compare_detectors(*options, pools, stop) : 0;
}

}  // namespace troupe::gossip_scale
