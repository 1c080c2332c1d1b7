#include "bench/gossip_scale/tune/tune_command.hpp"

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include <fmt/core.h>
#include <unistd.h>

#include "bench/gossip_scale/progress_line.hpp"
#include "bench/gossip_scale/tune/agent_settings.hpp"
#include "bench/gossip_scale/tune/exclusion_search.hpp"
#include "bench/gossip_scale/tune/tune_report.hpp"
#include "bench/gossip_scale/write_file.hpp"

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
  result.current = search.measure(options.current);
  search.measure_loss(result.current);
  result.tolerated = options.false_positives_per_day;
  if (options.is_limited_by_current) {
    result.tolerated = search.tolerate_no_more_than(result.current);
    // The current settings compete too: nothing in the grid may beat them.
    std::erase_if(result.all, [&](const candidate& one) {
      return has_same_block(one.settings, options.current);
    });
    result.all.push_back(result.current);
  }
  result.chosen = search.choose(result.all);
  if (result.chosen == nullptr)
    return;
  result.current_faults = search.try_faults(options.current);
  result.chosen_faults = search.try_faults(result.chosen->settings);
}

// Before the search, which can take minutes.
std::error_code prepare_plot_folder(const std::string& folder) {
  std::error_code why;
  if (folder.empty())
    return why;
  std::filesystem::create_directories(folder, why);
  if (!why && ::access(folder.c_str(), W_OK) != 0)
    why.assign(errno, std::generic_category());
  return why;
}

int fail_with(int status, const std::string& reason) {
  fmt::print(stderr, "{}\n", reason);
  return status;
}

int tune_exclusion(const tune_options& options, const std::atomic<bool>& stop) {
  const auto advice = search_exclusion(options, stop);
  if (stop)
    return fail_with(1, "interrupted before the search was complete");
  fmt::print("{}\n{}", advice.table, advice.settings);
  std::fflush(stdout);
  if (!options.plot_folder.empty() &&
      !write_file(options.plot_folder, "exclusion_by_bandwidth.svg", advice.plot))
    return fail_with(2, "cannot write plots into " + options.plot_folder);
  if (advice.settings.empty())
    return fail_with(1, "no settings stay within -excluded and -bandwidth at this -rtt and -loss");
  return 0;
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
  if (const auto why = prepare_plot_folder(options->plot_folder))
    return fail_with(2, "cannot write plots into " + options->plot_folder + ": " + why.message());
  for (const auto& warning : options->warnings)
    fmt::print(stderr, "warning: gossip_{}.{}\n", options->is_wan ? "wan" : "lan", warning);
  if (options->tunes_exclusion)
    return tune_exclusion(*options, stop);
  tune_result result;
  search_settings(*options, stop, result);
  if (stop)
    return fail_with(1, "interrupted before the search was complete");
  fmt::print("{}", tune_report(*options, result));
  std::fflush(stdout);
  if (!options->plot_folder.empty() && !write_tune_plots(*options, result))
    return fail_with(2, "cannot write plots into " + options->plot_folder);
  if (result.chosen == nullptr)
    return fail_with(1, fmt::format("no settings were shown to stay within -false-positives{}; the "
                                    "table shows what the candidates reach",
                                    options->bytes_per_second_max > 0 ? " and -bandwidth" : ""));
  return 0;
}

}  // namespace troupe::gossip_scale
