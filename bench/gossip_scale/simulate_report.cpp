#include "bench/gossip_scale/simulate_report.hpp"

#include <algorithm>
#include <fstream>
#include <utility>

#include <fmt/format.h>
#include <sys/resource.h>

#include "bench/gossip_scale/percentile_cells.hpp"
#include "bench/gossip_scale/statistics.hpp"
#include "bench/gossip_scale/svg_plot.hpp"
#include "bench/gossip_scale/write_file.hpp"

namespace troupe::gossip_scale {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

void print_row(const std::string& name, const std::string& value) {
  fmt::print("  {:<44} {}\n", name, value);
}

// The percentiles that there are enough samples for, or else the range.
void print_times(const std::string& name, const std::vector<double>& values) {
  if (values.empty())
    return print_row(name, "-");
  if (values.size() == 1)
    return print_row(name, fmt::format("{:.2f} s (n = 1)", values.front()));
  std::string labels;
  std::string times;
  const auto add = [&](const std::string& label, double percent) {
    labels += (labels.empty() ? "" : " / ") + label;
    times += fmt::format("{}{:.2f}", times.empty() ? "" : " / ", percentile(values, percent));
  };
  if (!has_samples_for(values.size(), 50))
    add("min", 0);
  for (const double percent : {50.0, 99.0, 99.9})
    if (has_samples_for(values.size(), percent))
      add(fmt::format("p{}", percent), percent);
  if (!has_samples_for(values.size(), 99.9))
    add("max", 100);
  print_row(name + ", " + labels, fmt::format("{} s (n = {})", times, values.size()));
}

// Empty unless runs are missing.
std::string partial_note(const simulate_options& options, const std::vector<pool_report>& pools) {
  std::size_t done = 0;
  for (const auto& each : pools)
    done += each.runs.done.size();
  const auto planned = options.runs * options.sizes.size();
  return done == planned ? ""
                         : fmt::format(" (partial: stopped after {} of {} runs)", done, planned);
}

double peak_memory_bytes() {
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  constexpr double kibibyte = 1024;
  return static_cast<double>(used.ru_maxrss) * kibibyte;
}

std::string title_of(const simulate_options& options) {
  const auto& what = options.what;
  return fmt::format("settings {}, alpha {}, beta {}, loss {}, seed {}", options.settings_name,
                     what.settings.suspicion_multiplier, what.settings.suspicion_max_multiplier,
                     what.network.loss, options.seed);
}

double millions_a_core_second(const pool_report& of, std::uint64_t count) {
  return static_cast<double>(count) / of.runs.busy_s / 1e6;
}

void print_one(const simulate_options& options, const pool_report& of, const std::string& note) {
  const auto& what = options.what;
  const auto& sum = of.sum;
  const double member_seconds = sum.virtual_s * of.members;
  fmt::print("{} members, {}, {} runs{}\n", of.members, title_of(options), of.runs.done.size(),
             note);
  const auto row = print_row;
  print_times("first suspicion", sum.first_suspicion_s);
  print_times("first detection", sum.first_detection_s);
  print_times("full dissemination", sum.full_dissemination_s);
  row("undetected by some healthy member", fmt::format("{}", sum.undetected));
  row("false positives, at all; at healthy members",
      fmt::format("{}; {}", sum.false_positives, sum.false_positives_at_healthy));
  row("suspicions, summed over observers and runs", fmt::format("{}", sum.suspicions));
  row("wrong beliefs at the end", fmt::format("{}", sum.wrong_beliefs));
  if (!sum.faulty_out.empty())
    row("faulty members excluded, mean per quarter",
        fmt::format("{:.2f} / {:.2f} / {:.2f} / {:.2f} %", sum.faulty_out_in_quarter(0),
                    sum.faulty_out_in_quarter(1), sum.faulty_out_in_quarter(2),
                    sum.faulty_out_in_quarter(3)));
  if (!sum.failures_per_faulty.empty())
    row("times that each was declared failed, mean",
        fmt::format("{:.1f}", mean_of(sum.failures_per_faulty)));
  if (what.bootstrap)
    row("convergence; distinct view sizes",
        sum.whole_views_s < 0
            ? "never"
            : fmt::format("{:.2f} s; {}", sum.whole_views_s, sum.distinct_view_sizes));
  row("steady-state bytes per member-second",
      fmt::format("{:.0f}, of which push/pull {:.0f}", of.steady.total(), of.steady.push_pull));
  row("packets per member-second",
      fmt::format("{:.3f} during the run",
                  static_cast<double>(sum.total.packets_sent) / member_seconds));
  row("packet bytes per member-second",
      fmt::format("{:.1f} during the run",
                  static_cast<double>(sum.total.packet_bytes_sent) / member_seconds));
  row("push/pull bytes per member-second",
      fmt::format("{:.1f} during the run",
                  static_cast<double>(sum.total.stream_bytes) / member_seconds));
  if (sum.total.wire_bytes > 0)
    row("wire bytes per member-second",
        fmt::format("{:.1f} during the run, compressed (estimated from a sample)",
                    static_cast<double>(sum.total.wire_bytes) / member_seconds));
  row("virtual time",
      fmt::format("{:.0f} s, simulated in {:.2f} s", sum.virtual_s, of.runs.wall_s));
  const auto speed = [&](std::uint64_t count) {
    return fmt::format("{:.2f} million", millions_a_core_second(of, count));
  };
  row("delivered packets per core-second", speed(sum.total.packets_delivered));
  row("delivered messages per core-second", speed(sum.total.messages_delivered));
  if (sum.total.merged_records > 0)
    row("merged records per core-second", speed(sum.total.merged_records));
  row("memory", fmt::format("{:.0f} MB peak, {:.1f} kB per member", peak_memory_bytes() / 1e6,
                            peak_memory_bytes() / 1e3 / of.members));
}

// A line a size, to see what grows with it.
void print_sizes(const simulate_options& options, const std::vector<pool_report>& pools) {
  fmt::print("{} runs per size, {}{}\n", options.runs, title_of(options),
             partial_note(options, pools));
  fmt::print("{:>7} {:>16} {:>16} {:>19} {:>16} {:>10} {:>8} {:>16}\n", "members",
             "first suspicion", "first detection", "full dissemination", "false positives",
             "packets/s", "bytes/s", "messages/core-s");
  percentile_cells times;
  const auto median = [&](const std::vector<double>& values) { return times.cell(values, 50); };
  for (const auto& each : pools) {
    const auto& sum = each.sum;
    const double member_seconds = sum.virtual_s * each.members;
    fmt::print("{:>7} {:>16} {:>16} {:>19} {:>16} {:>10.2f} {:>8.0f} {:>14.2f} M\n", each.members,
               median(sum.first_suspicion_s), median(sum.first_detection_s),
               median(sum.full_dissemination_s), sum.false_positives,
               static_cast<double>(sum.total.packets_sent) / member_seconds, each.steady.total(),
               millions_a_core_second(each, sum.total.messages_delivered));
  }
  fmt::print(
      "times are medians; a member's packets are during the run, its bytes in steady state; peak "
      "memory {:.0f} MB\n{}",
      peak_memory_bytes() / 1e6, times.footnote());
}

constexpr const char* columns[] = {"members",
                                   "seed",
                                   "first_suspicion_median_s",
                                   "first_detection_median_s",
                                   "full_dissemination_median_s",
                                   "undetected",
                                   "false_positives",
                                   "false_positives_at_healthy",
                                   "suspicions",
                                   "wrong_beliefs",
                                   "whole_views_s",
                                   "distinct_view_sizes",
                                   "packets",
                                   "packet_bytes",
                                   "streams",
                                   "stream_bytes",
                                   "wire_bytes",
                                   "virtual_s",
                                   "exclusion_median_s",
                                   "wrongly_excluded_node_s",
                                   "steady_bytes_per_s",
                                   "steady_push_pull_bytes_per_s",
                                   "first_suspicion_samples",
                                   "first_detection_samples",
                                   "full_dissemination_samples",
                                   "exclusion_samples",
                                   "complete"};

// An absent figure is empty. The medians are raw data: with one fault in a run, its time.
std::vector<std::string> cells_of(const pool_report& pool, const figures& one, bool is_complete) {
  const auto median = [](const std::vector<double>& values) {
    return values.empty() ? std::string{} : fmt::format("{:.6f}", percentile(values, 50));
  };
  return {fmt::format("{}", pool.members),
          fmt::format("{}", one.seed),
          median(one.first_suspicion_s),
          median(one.first_detection_s),
          median(one.full_dissemination_s),
          fmt::format("{}", one.undetected),
          fmt::format("{}", one.false_positives),
          fmt::format("{}", one.false_positives_at_healthy),
          fmt::format("{}", one.suspicions),
          fmt::format("{}", one.wrong_beliefs),
          one.whole_views_s < 0 ? std::string{} : fmt::format("{:.6f}", one.whole_views_s),
          fmt::format("{}", one.distinct_view_sizes),
          fmt::format("{}", one.total.packets_sent),
          fmt::format("{}", one.total.packet_bytes_sent),
          fmt::format("{}", one.total.streams),
          fmt::format("{}", one.total.stream_bytes),
          one.total.wire_bytes == 0 ? std::string{} : fmt::format("{}", one.total.wire_bytes),
          fmt::format("{:.3f}", one.virtual_s),
          median(one.discovery.exclusion_s),
          one.discovery.healthy_node_s == 0
              ? std::string{}
              : fmt::format("{:.3f}", one.discovery.wrongly_excluded_node_s),
          fmt::format("{:.1f}", pool.steady.total()),
          fmt::format("{:.1f}", pool.steady.push_pull),
          fmt::format("{}", one.first_suspicion_s.size()),
          fmt::format("{}", one.first_detection_s.size()),
          fmt::format("{}", one.full_dissemination_s.size()),
          fmt::format("{}", one.discovery.exclusion_s.size()),
          is_complete ? "true" : "false"};
}

using run_rows = std::vector<std::vector<std::string>>;

// All runs, of all sizes.
run_rows rows_of(const std::vector<pool_report>& pools, bool is_complete) {
  run_rows rows;
  for (const auto& pool : pools)
    for (const auto& each : pool.runs.done)
      rows.push_back(cells_of(pool, each, is_complete));
  return rows;
}

bool write_csv(const std::string& file, const run_rows& rows) {
  std::ofstream out{file};
  for (std::size_t i = 0; i < std::size(columns); ++i)
    out << (i == 0 ? "" : ",") << columns[i];
  out << "\n";
  for (const auto& cells : rows) {
    for (std::size_t i = 0; i < cells.size(); ++i)
      out << (i == 0 ? "" : ",") << cells[i];
    out << "\n";
  }
  return static_cast<bool>(out.flush());
}

bool write_json(const std::string& file, const run_rows& rows) {
  std::ofstream out{file};
  out << "[";
  bool is_first = true;
  for (const auto& cells : rows) {
    out << (std::exchange(is_first, false) ? "\n" : ",\n") << "  {";
    for (std::size_t i = 0; i < cells.size(); ++i)
      out << (i == 0 ? "" : ", ") << '"' << columns[i]
          << "\": " << (cells[i].empty() ? "null" : cells[i]);
    out << "}";
  }
  out << "\n]\n";
  return static_cast<bool>(out.flush());
}

// A curve a run.
std::vector<curve> over_time(const run_report& report,
                             std::vector<std::pair<double, double>> figures::*points) {
  constexpr std::size_t curves_max = 8;
  std::vector<curve> made;
  for (const auto& each : report.done)
    if (made.size() < curves_max && !(each.*points).empty())
      made.push_back({fmt::format("seed {}", each.seed), each.*points});
  return made;
}

bool plot_one(const std::string& folder, const pool_report& pool, const std::string& note) {
  const auto& report = pool.runs;
  const auto& sum = pool.sum;
  std::vector<bar> false_positives;
  false_positives.reserve(report.done.size());
  for (const auto& each : report.done)
    false_positives.push_back(
        {fmt::format("seed {}", each.seed), static_cast<double>(each.false_positives)});
  return write_file(folder, "latency.svg",
                    line_plot("Detection" + note, "seconds", "% of detections",
                              {distribution_of("first suspicion", sum.first_suspicion_s),
                               distribution_of("first detection", sum.first_detection_s),
                               distribution_of("full dissemination", sum.full_dissemination_s)})) &&
         write_file(folder, "load.svg",
                    line_plot("Load" + note, "seconds", "packets per member-second",
                              over_time(report, &figures::packets_a_second))) &&
         (sum.distinct_view_sizes == 0 ||
          write_file(folder, "views.svg",
                     line_plot("Members with a complete view" + note, "seconds", "% of members",
                               over_time(report, &figures::whole_views)))) &&
         write_file(folder, "false_positives.svg",
                    bar_plot("False positives per run" + note, false_positives));
}

std::string load_by_size_plot(const std::string& title, const std::vector<pool_report>& pools) {
  std::vector<curve> load{{"total", {}}, {"push/pull", {}}, {"packets", {}}};
  for (const auto& each : pools) {
    load[0].points.emplace_back(each.members, each.steady.total());
    load[1].points.emplace_back(each.members, each.steady.push_pull);
    load[2].points.emplace_back(each.members, each.steady.packets);
  }
  return line_plot(title, "members", "bytes per member-second, in steady state", load,
                   axis::logarithmic);
}

bool plot_sizes(const std::string& folder, const std::vector<pool_report>& pools,
                const std::string& note) {
  std::vector<times_by_size> times{
      {"first suspicion", {}}, {"first detection", {}}, {"full dissemination", {}}};
  for (const auto& each : pools) {
    times[0].sizes.emplace_back(each.members, each.sum.first_suspicion_s);
    times[1].sizes.emplace_back(each.members, each.sum.first_detection_s);
    times[2].sizes.emplace_back(each.members, each.sum.full_dissemination_s);
  }
  return write_file(folder, "latency_by_members.svg",
                    times_by_size_plot("Detection by the number of members" + note, times)) &&
         write_file(folder, "load_by_members.svg",
                    load_by_size_plot("Load by the number of members" + note, pools));
}

}  // namespace

void print_table(const simulate_options& options, const std::vector<pool_report>& pools) {
  if (pools.size() == 1)
    print_one(options, pools.front(), partial_note(options, pools));
  else
    print_sizes(options, pools);
}

result<void> write_files(const simulate_options& options, const std::vector<pool_report>& pools) {
  const auto note = partial_note(options, pools);
  const auto rows = rows_of(pools, note.empty());
  if (!options.csv_file.empty() && !write_csv(options.csv_file, rows))
    return failure{errc::io, "cannot write " + options.csv_file};
  if (!options.json_file.empty() && !write_json(options.json_file, rows))
    return failure{errc::io, "cannot write " + options.json_file};
  if (options.plot_folder.empty())
    return {};
  if (!(pools.size() == 1 ? plot_one(options.plot_folder, pools.front(), note)
                          : plot_sizes(options.plot_folder, pools, note)))
    return failure{errc::io, "cannot write plots into " + options.plot_folder};
  return {};
}

}  // namespace troupe::gossip_scale
