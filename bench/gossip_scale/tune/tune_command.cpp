#include "bench/gossip_scale/tune/tune_command.hpp"

#include <chrono>
#include <cstdio>

#include <fmt/core.h>

#include "bench/gossip_scale/progress_line.hpp"
#include "bench/gossip_scale/tune/tune_report.hpp"

namespace troupe::gossip_scale {

namespace {

void search_settings(const tune_options& options, const std::atomic<bool>& stop,
                     tune_result& result) {
  settings_search search(options, stop);
  const auto grid = search.grid();
  const auto began = std::chrono::steady_clock::now();
  for (const auto& settings : grid) {
    result.all.push_back(search.measure(settings));
    const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - began;
    show_progress(static_cast<double>(result.all.size()), grid.size(), elapsed.count());
  }
  clear_progress();
  result.chosen = search.choose(result.all);
  result.current = search.measure(options.current);
  search.measure_loss(result.current);
  if (result.chosen == nullptr)
    return;
  result.current_faults = search.try_faults(options.current);
  result.chosen_faults = search.try_faults(result.chosen->settings);
}

int fail_with(int status, const std::string& reason) {
  fmt::print(stderr, "{}\n", reason);
  return status;
}

}  // namespace

int tune_command(const std::vector<std::string>& args, const std::atomic<bool>& stop) {
  const auto options = parse_tune_options(args);
  if (!options)
    return fail_with(2, options.error().detail);
  if (!options->help.empty()) {
    fmt::print("{}", options->help);
    return 0;
  }
  tune_result result;
  search_settings(*options, stop, result);
  if (stop)
    return fail_with(1, "interrupted before the search was complete");
  fmt::print("{}", tune_report(*options, result));
  std::fflush(stdout);
  if (!options->plot_folder.empty() && !write_tune_plots(*options, result))
    return fail_with(1, "cannot write plots into " + options->plot_folder);
  if (result.chosen == nullptr)
    return fail_with(1, "no settings were shown to stay within -false-positives and -bandwidth");
  return 0;
}

}  // namespace troupe::gossip_scale
