#include "bench/gossip_scale/tune/exclusion_search.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "bench/gossip_scale/discovery_report.hpp"
#include "bench/gossip_scale/statistics.hpp"
#include "bench/gossip_scale/svg_plot.hpp"
#include "bench/gossip_scale/tune/search.hpp"
#include "messages/go_compat/go_duration.hpp"

namespace troupe::gossip_scale {

namespace {

using namespace std::chrono_literals;
using messages::to_go_duration;

constexpr auto exclusion_format = "{:<12} {:>6} {:>8} {:>10} {:>12} {:>10} {:>13}\n";

struct exclusion_candidate {
  messages::exclusion_timing timing;
  double exclusion_s = INFINITY;
  // Percent of the time that a running node is out.
  double from_pauses = 0;
  double from_loss = 0;
  double bytes_per_second = 0;
};

exclusion_candidate measure_exclusion(const tune_options& options, const settings_search& search,
                                      const messages::exclusion_timing& timing) {
  // A node has the same number of observers in any larger pool.
  constexpr std::uint32_t members_max = 32;
  constexpr int rounds = 500;
  constexpr std::uint64_t idle_runs = 4;
  auto what = search.pool_with(options.current);
  what.members = std::min(what.members, members_max);
  what.measures_discovery = true;
  what.quiesce = 2 * timing.timeout;
  what.duration = rounds * timing.probe_interval;
  const auto without = search.run_seeds(what, idle_runs);
  what.exclusion = timing;
  const auto idle = search.run_seeds(what, idle_runs);
  exclusion_candidate one{.timing = timing,
                          .from_loss = idle.discovery.wrongly_excluded_percent(),
                          .bytes_per_second = sent_bytes_per_second(idle, what.members) -
                                              sent_bytes_per_second(without, what.members)};
  what.crashes = 1;
  what.duration = 4 * timing.timeout;
  const auto crashes = search.run_seeds(what, options.crashes).discovery;
  if (crashes.exclusion_s.size() < options.crashes)
    return one;
  one.exclusion_s = percentile(crashes.exclusion_s, 50);
  const std::chrono::duration<double> pause = options.pause_mean;
  one.from_pauses = 100 * options.pauses_per_day * std::exp(-one.exclusion_s / pause.count()) *
                    ((pause + timing.probe_interval) / 24h);
  return one;
}

std::string exclusion_line(const char* label, const exclusion_candidate& one) {
  return fmt::format(
      exclusion_format, label, to_go_duration(one.timing.probe_interval),
      to_go_duration(one.timing.timeout),
      std::isfinite(one.exclusion_s) ? fmt::format("{:.2f} s", one.exclusion_s) : "-",
      fmt::format("{:.5f}", one.from_pauses), fmt::format("{:.5f}", one.from_loss),
      std::lround(one.bytes_per_second));
}

}  // namespace

exclusion_advice search_exclusion(const tune_options& options, const std::atomic<bool>& stop) {
  const settings_search search(options, stop);
  std::vector<exclusion_candidate> all;
  for (const nanoseconds interval : {100ms, 200ms, 300ms, 500ms, 1000ms, 2000ms}) {
    for (const auto timeout : {interval * 5 / 2, interval * 9 / 2, interval * 17 / 2}) {
      if (interval >= 2 * options.round_trip)
        all.push_back(measure_exclusion(options, search, {interval, timeout}));
    }
  }
  std::ranges::stable_sort(all, {}, &exclusion_candidate::exclusion_s);
  exclusion_advice advice;
  advice.table = fmt::format(
      "pauses of each member a day: {}, of {} on average; times rest on {} crashes\n"
      "tolerated: a running node is excluded {} % of the time, which ends no session\n\n",
      options.pauses_per_day, to_go_duration(options.pause_mean), options.crashes,
      options.excluded_percent_max);
  advice.table += fmt::format("{:>39} {:>23}\n", "a crash is", "% of the time excluded") +
                  fmt::format(exclusion_format, "", "probe", "timeout", "out after", "from pauses",
                              "from loss", "more bytes/s");
  std::vector<curve> groups{{"tolerated", {}}, {"not tolerated", {}}, {"recommended", {}}};
  const auto limit = static_cast<double>(options.bytes_per_second_max);
  for (const auto& one : all) {
    const bool is_tolerated = std::isfinite(one.exclusion_s) &&
                              (limit == 0 || one.bytes_per_second <= limit) &&
                              one.from_pauses + one.from_loss <= options.excluded_percent_max;
    const bool is_chosen = is_tolerated && advice.settings.empty();
    advice.table += exclusion_line(is_chosen ? "recommended" : "", one);
    if (std::isfinite(one.exclusion_s))
      groups[is_tolerated ? 0 : 1].points.emplace_back(one.bytes_per_second, one.exclusion_s);
    if (!is_chosen)
      continue;
    groups.back().points.emplace_back(one.bytes_per_second, one.exclusion_s);
    advice.settings = fmt::format(
        "exclude_unresponsive_nodes = true\nexclusion_probe_interval   = \"{}\"\n"
        "exclusion_timeout          = \"{}\"\n",
        to_go_duration(one.timing.probe_interval), to_go_duration(one.timing.timeout));
  }
  advice.table +=
      exclusion_line("current", measure_exclusion(options, search, options.current_exclusion));
  advice.plot =
      scatter_plot("Time until a crashed node leaves discovery", "more bytes per member-second",
                   "seconds, median", groups, axis::linear);
  return advice;
}

}  // namespace troupe::gossip_scale
