#include "bench/gossip_scale/report/report_page.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "bench/gossip_scale/report/html.hpp"
#include "bench/gossip_scale/statistics.hpp"
#include "bench/gossip_scale/svg_plot.hpp"
#include "messages/go_compat/go_duration.hpp"

namespace troupe::gossip_scale {

namespace {

using detector_list = std::vector<compared_detector>;
using messages::to_go_duration;

// Rounded, with commas between thousands.
std::string grouped(double value) {
  auto text = std::to_string(std::llround(value));
  for (auto end = text.size(); end > 3; end -= 3)
    text.insert(end - 3, ",");
  return text;
}

std::string counted(std::uint64_t count, const char* one, const char* many) {
  return grouped(static_cast<double>(count)) + " " + (count == 1 ? one : many);
}

std::string rounded(double value) {
  return value >= 10 ? grouped(value) : fmt::format("{:.2g}", value);
}

std::string pool_text(const report_options& options) {
  return fmt::format("{} members with {:.4g} % packet loss", grouped(options.members),
                     100 * options.loss);
}

// -- crashes -------------------------------------------------------------------

// A crash that was missed counts as the slowest, or a median would flatter its detector.
std::vector<double> removal_times(const compared_detector& of) {
  auto times = of.crashes.discovery.exclusion_s;
  times.resize(of.crashes.discovery.faults, INFINITY);
  return times;
}

std::string removal_text(const comparison_plan& plan, double seconds, int digits = 1) {
  return std::isfinite(seconds) ? fmt::format("{:.{}f} s", seconds, digits)
                                : "over " + to_go_duration(plan.crashes.what.duration);
}

std::string removal_time(const comparison_plan& plan, const compared_detector& of, double percent) {
  return removal_text(plan, percentile_or_max(removal_times(of), percent));
}

bool has_median(const detector_list& detectors) {
  return has_samples_for(detectors.front().crashes.discovery.faults, 50);
}

std::string crash_samples(const detector_list& detectors) {
  return (has_median(detectors) ? "median of " : "slowest of only ") +
         counted(detectors.front().crashes.discovery.faults, "crash", "crashes");
}

std::string crash_section(const comparison_plan& plan, const detector_list& detectors) {
  std::vector<html::row> rows{
      {"Detector", "Median", "Its 95 % confidence interval", "Slowest", "Crashes detected"}};
  std::vector<curve> curves;
  for (const auto& each : detectors) {
    const auto& seen = each.crashes.discovery;
    const auto [low, high] = bounds_of_percentile(removal_times(each), 50);
    const bool is_known = has_median(detectors);
    rows.push_back(
        {each.name, is_known ? removal_time(plan, each, 50) : "too few samples",
         is_known ? removal_text(plan, low, 2) + " to " + removal_text(plan, high, 2) : "-",
         removal_time(plan, each, 100),
         fmt::format("{} of {}", seen.exclusion_s.size(), seen.faults)});
    curves.push_back(distribution_of(each.name, seen.exclusion_s));
    curves.back().name = each.name;  // the table has the counts, and the legend no room
  }
  const auto& what = plan.crashes.what;
  return html::element("h2", "Time until a dead host leaves discovery") +
         html::element(
             "p", fmt::format(
                      "{} with {} members, in which {}. In the plot, equal curves hide each other.",
                      counted(plan.crashes.runs, "run", "runs"), grouped(what.members),
                      counted(what.crashes, "host crashes", "hosts crash at once"))) +
         html::table(rows) +
         line_plot("Crashed hosts that have left discovery", "seconds since the crash",
                   "% of detected crashes", curves);
}

// -- false failures ------------------------------------------------------------

// Leaves out the start of each run, in which no suspicion can have timed out yet.
double observed_hours(const repeated_scenario& plan, const compared_detector& of,
                      const figures& sum) {
  const double intervals =
      1 + of.settings.suspicion_multiplier * std::max(1.0, std::log10(plan.what.members));
  const std::chrono::duration<double> start =
      plan.what.quiesce + intervals * of.settings.probe_interval;
  const double share = 1 - static_cast<double>(plan.runs) * start.count() / sum.virtual_s;
  return share * sum.discovery.healthy_node_s / 3600;
}

std::string false_failures_text(const repeated_scenario& plan, const compared_detector& of,
                                const figures& sum) {
  return fmt::format("{}\nin {} member-hours",
                     grouped(static_cast<double>(sum.discovery.false_failures)),
                     rounded(observed_hours(plan, of, sum)));
}

std::string false_failure_table(const repeated_scenario& plan, const detector_list& detectors,
                                figures compared_detector::*scenario_sum) {
  std::vector<html::row> rows{{"Detector", "False failures",
                               "Per 1,000 member-hours\n95 % upper bound", "False accusations",
                               "Healthy hosts out of discovery"}};
  for (const auto& each : detectors) {
    const auto& sum = each.*scenario_sum;
    const double bound = count_upper_bound(sum.discovery.false_failures);
    rows.push_back({each.name, false_failures_text(plan, each, sum),
                    "up to " + rounded(1000 * bound / observed_hours(plan, each, sum)),
                    grouped(static_cast<double>(sum.false_positives)),
                    rounded(sum.discovery.wrongly_excluded_node_s) + " host-seconds"});
  }
  return html::table(rows);
}

std::string runs_text(const repeated_scenario& plan) {
  const std::chrono::duration<double> length = plan.what.duration;
  return fmt::format("{} of {:.0f} s with {} members", counted(plan.runs, "run", "runs"),
                     length.count(), grouped(plan.what.members));
}

std::string slow_members_text(const repeated_scenario& plan) {
  std::string gaps;
  for (const auto each : plan.anomaly_intervals)
    gaps += (gaps.empty() ? "" : ", ") + to_go_duration(each);
  const auto& slow = plan.what.anomalies;
  return fmt::format(
      "{}, at the same loss. This is a stress test from the Lifeguard paper: the network I/O of {} "
      "blocks again and again for {:.0f} s, with a short gap that depends on the run ({}). Only "
      "the "
      "other members count as healthy.",
      runs_text(plan), counted(slow.members, "member", "members"),
      std::chrono::duration<double>(slow.length).count(), gaps);
}

std::string false_failure_section(const comparison_plan& plan, const detector_list& detectors) {
  std::vector<bar> accusations;
  for (const auto& each : detectors) {
    const auto count = static_cast<double>(each.slow_members.false_positives);
    accusations.push_back(
        {.name = each.name, .value = count, .label = count > 0 ? grouped(count) : "none observed"});
  }
  return html::element("h2", "False failures") +
         html::element(
             "p",
             "In a false failure the leader takes a healthy host for failed, which ends the host's "
             "sessions and releases its locks. A false accusation is one member declaring a "
             "healthy one dead; it may be refuted before it reaches the leader. Exclusion removes "
             "a host from discovery, but ends no session.") +
         html::element(
             "p",
             "A count of 0 does not mean never: it only bounds the rate. The bounds assume "
             "independent failures. Accusations come in bursts, so a difference of a few dozen is "
             "chance. For rates too low to count, gossip_scale tune extrapolates.") +
         html::element("h3", "From packet loss alone") +
         html::element("p", runs_text(plan.loss_only) + ", all healthy.") +
         false_failure_table(plan.loss_only, detectors, &compared_detector::loss_only) +
         html::element("h3", "With slow members") +
         html::element("p", slow_members_text(plan.slow_members)) +
         false_failure_table(plan.slow_members, detectors, &compared_detector::slow_members) +
         bar_plot("False accusations with slow members", accusations);
}

// -- the rest ------------------------------------------------------------------

std::string traffic_section(const detector_list& detectors) {
  std::vector<html::row> rows{{"Detector", "Probes and gossip", "Push/pull", "Total"}};
  std::vector<bar> bars;
  for (const auto& each : detectors) {
    const auto& idle = each.idle;
    rows.push_back(
        {each.name, grouped(idle.packets), grouped(idle.push_pull), grouped(idle.total())});
    bars.push_back({.name = each.name, .value = idle.total(), .label = grouped(idle.total())});
  }
  return html::element("h2", "Traffic") +
         html::element("p",
                       "Bytes per second that an idle member sends, compressed, with UDP and IP "
                       "headers. It receives as much. Encryption adds 29 bytes to each packet. "
                       "Packets are counted in one run with at most 10,000 members; push/pull, the "
                       "periodic exchange of member lists, is calculated from their size.") +
         html::table(rows) + bar_plot("Bytes per second that an idle member sends", bars);
}

std::string summary_table(const comparison_plan& plan, const detector_list& detectors) {
  const auto in_pool = [](const char* what, const repeated_scenario& of) {
    return fmt::format("{}\npool of {}", what, grouped(of.what.members));
  };
  std::vector<html::row> rows{{"Detector",
                               "Dead host leaves discovery\n" + crash_samples(detectors),
                               in_pool("False failures from loss", plan.loss_only),
                               in_pool("False failures with slow members", plan.slow_members),
                               "False accusations\nwith slow members",
                               "Healthy hosts out of discovery\nhost-seconds, in both",
                               "Bytes per second\nper idle member"}};
  for (const auto& each : detectors)
    rows.push_back({each.name, removal_time(plan, each, 50),
                    false_failures_text(plan.loss_only, each, each.loss_only),
                    false_failures_text(plan.slow_members, each, each.slow_members),
                    grouped(static_cast<double>(each.slow_members.false_positives)),
                    rounded(each.loss_only.discovery.wrongly_excluded_node_s +
                            each.slow_members.discovery.wrongly_excluded_node_s),
                    grouped(each.idle.total())});
  return html::table(rows);
}

std::string model_section(const comparison_plan& plan) {
  const auto& network = plan.crashes.what.network;
  const std::chrono::duration<double, std::milli> round_trip =
      2 * (network.latency_min + network.latency_tail);
  const auto* detectors =
      "Every row runs troupe's failure detector in virtual time. Consul has memberlist's LAN "
      "defaults, without troupe's extensions; no Consul code runs. SWIM and Lifeguard have the "
      "Lifeguard paper's settings, whose suspicion timeout is a quarter longer.";
  const auto* settings =
      "troupe has its gossip_lan defaults. Exclusion is exclude_unresponsive_nodes, with its "
      "default timing.";
  const auto packets = fmt::format(
      "Packets are lost independently, never in bursts. A round trip takes {:.2g} ms on average. "
      "Bandwidth is unlimited.",
      round_trip.count());
  const auto* leader =
      "A host leaves discovery when the leader takes it for failed or excludes it. The leader is "
      "never faulty. Raft commits, DNS caches and the limit on exclusions per service are not "
      "simulated.";
  const auto* pauses =
      "Healthy hosts never pause. A real host that pauses for as long as detection takes looks "
      "dead, so a faster detector also reacts to shorter pauses.";
  return html::element("h2", "What the simulation assumes") +
         html::list({detectors, settings, packets, leader, pauses});
}

}  // namespace

std::string report_answer(const report_options& options, const detector_list& detectors) {
  const auto plan = plan_comparison(options);
  const auto time = [&](std::size_t i) { return removal_time(plan, detectors[i], 50); };
  return fmt::format(
      "In a simulated pool of {}, a dead host leaves discovery after {} with troupe's exclusion, "
      "{} with its gossip only, and {} with Consul's defaults ({}).",
      pool_text(options), time(detectors.size() - 1), time(detectors.size() - 2), time(0),
      crash_samples(detectors));
}

std::string report_page(const report_options& options, const detector_list& detectors) {
  const auto plan = plan_comparison(options);
  return html::document(
      "Failure detection for " + pool_text(options),
      html::element("p", report_answer(options, detectors)) + summary_table(plan, detectors) +
          crash_section(plan, detectors) + false_failure_section(plan, detectors) +
          traffic_section(detectors) + model_section(plan) +
          html::element("h2", "Reproduce this page") +
          html::element("pre", "bench/gossip_scale/run report " + reproducing_flags(options)) +
          html::element("p",
                        "With the Debian package, run troupe-gossip-scale report. The same version "
                        "gives the same page. -effort 10 makes about ten times as many runs."));
}

}  // namespace troupe::gossip_scale
