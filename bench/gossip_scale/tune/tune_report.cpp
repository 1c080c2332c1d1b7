#include "bench/gossip_scale/tune/tune_report.hpp"

#include <algorithm>
#include <cmath>
#include <functional>

#include <fmt/core.h>

#include "bench/gossip_scale/statistics.hpp"
#include "bench/gossip_scale/svg_plot.hpp"
#include "bench/gossip_scale/tune/agent_settings.hpp"
#include "bench/gossip_scale/write_file.hpp"
#include "messages/go_compat/go_duration.hpp"

namespace troupe::gossip_scale {

namespace {

using messages::to_go_duration;

constexpr double smallest_rate = 0.0001;
constexpr const char* candidate_format = "{:<12} {:>6} {:>5} {:>11} {:>9} {:>12} {:>11} {:>8}\n";

std::string rate_text(double per_day) {
  if (per_day > 0 && per_day < smallest_rate)
    return "~0";
  return per_day >= 100 ? fmt::format("{:.0f}", per_day) : fmt::format("{:.2g}", per_day);
}

std::string time_text(double seconds) {
  return std::isfinite(seconds) ? fmt::format("{:.1f} s", seconds) : "never";
}

std::string candidate_line(const char* label, const candidate& one) {
  const auto loss =
      one.from_loss ? (one.is_loss_a_bound ? "<" : "") + rate_text(*one.from_loss) : "-";
  return fmt::format(fmt::runtime(candidate_format), label,
                     to_go_duration(one.settings.probe_interval), one.settings.suspicion_multiplier,
                     time_text(one.first_detection_s), time_text(one.dissemination_s),
                     rate_text(one.from_pauses), loss, std::lround(one.bytes_per_second));
}

// Those that are safer than every faster one, until nothing is left to gain.
std::string candidate_table(const tune_result& result) {
  auto text =
      fmt::format("{:<25} {:>21} {:>24}\n", "", "a crash is known to", "false positives a day") +
      fmt::format(fmt::runtime(candidate_format), "", "probe", "mult", "one member", "all",
                  "from pauses", "from loss", "bytes/s");
  double safest = INFINITY;
  for (const auto& one : result.all) {
    const bool is_chosen = &one == result.chosen;
    const bool is_a_step = safest > smallest_rate && one.false_positives() < safest / 2;
    if (!is_chosen && (!is_a_step || !std::isfinite(one.dissemination_s)))
      continue;
    safest = std::min(safest, one.false_positives());
    text += candidate_line(is_chosen ? "recommended" : "", one);
  }
  return text + candidate_line("current", result.current);
}

std::string limit_text(const tune_options& options, const tune_result& result) {
  if (result.tolerated == options.false_positives_per_day)
    return fmt::format("{}", result.tolerated);
  return rate_text(result.tolerated) + ", as with the current settings";
}

std::string samples_text(const tune_options& options) {
  if (has_samples_for(options.crashes, 50))
    return fmt::format("times are medians of at least {} crashes", options.crashes);
  return fmt::format("times are rough: -crashes {} is too few for a median", options.crashes);
}

// Only the LAN pool decides a node's serfHealth check.
const char* consequence_text(const tune_options& options) {
  return options.is_wan
             ? "Each false positive marks a running server as failed in the WAN pool, until it "
               "refutes.\n"
             : "Each false positive ends the node's sessions, and so releases its locks.\n";
}

std::string advice_text(const tune_options& options, const tune_result& result) {
  const double chosen = result.chosen->false_positives();
  const double current = result.current.false_positives();
  if (has_same_block(result.chosen->settings, options.current))
    return "Keep the current settings. For faster detection, allow more with -false-positives.\n";
  if (chosen <= current)
    return "";
  return fmt::format(
      "The recommended settings cause more of them: {} a day instead of {}, as -false-positives "
      "allows.\n",
      rate_text(chosen), rate_text(current));
}

std::string rack_text(const figures& rack) {
  if (rack.undetected > 0 || rack.full_dissemination_s.empty())
    return fmt::format("{} not known to all", rack.undetected);
  return "known to all in " + time_text(percentile(rack.full_dissemination_s, 100));
}

std::string faulty_text(const figures& fault) {
  double out = 0;
  for (const auto& [at, percent] : fault.faulty_out)
    out += percent / static_cast<double>(fault.faulty_out.size());
  return fmt::format("failed {:.0f}x, out {:.0f} %", percentile(fault.failures_per_faulty, 50),
                     out);
}

std::string fault_table(const tune_result& result) {
  const auto& [rack_members, rack, one_way_loss, flapping] = result.chosen_faults;
  const auto& now = result.current_faults;
  const auto line = [](const std::string& fault, const std::string& current,
                       const std::string& chosen) {
    return fmt::format("{:<46} {:<24} {}\n", fault, current, chosen);
  };
  const auto bystanders = [](const fault_outcomes& of) {
    return std::to_string(of.rack.wrongly_failed + of.one_way_loss.wrongly_failed +
                          of.flapping.wrongly_failed);
  };
  return line("fault", "current", "recommended") +
         line(fmt::format("a rack of {} loses its uplink", rack_members), rack_text(now.rack),
              rack_text(rack)) +
         line(fmt::format("{:.0f} % inbound loss at one member, {} min", one_way_loss_share * 100,
                          fault_duration.count()),
              faulty_text(now.one_way_loss), faulty_text(one_way_loss)) +
         line(fmt::format("one member's link flaps every {}, {} min",
                          to_go_duration(scenario{}.flapping_period), fault_duration.count()),
              faulty_text(now.flapping), faulty_text(flapping)) +
         line("healthy members declared failed in these", bystanders(now),
              bystanders(result.chosen_faults));
}

std::string plot_against(const tune_options& options, const tune_result& result,
                         const std::string& x_name,
                         const std::function<double(const candidate&)>& x_of,
                         const std::vector<threshold>& thresholds = {}) {
  std::vector<curve> groups{
      {"few false positives", {}}, {"too many", {}}, {"recommended", {}}, {"current", {}}};
  // Much slower ones would crowd the rest into a corner.
  const double slowest =
      2 * std::max(result.chosen != nullptr ? result.chosen->dissemination_s : INFINITY,
                   result.current.dissemination_s);
  const auto add = [&](std::size_t group, const candidate& one) {
    if (std::isfinite(one.dissemination_s) && one.dissemination_s <= slowest)
      groups[group].points.emplace_back(x_of(one), one.dissemination_s);
  };
  for (const auto& one : result.all)
    add(one.false_positives() <= result.tolerated ? 0 : 1, one);
  const auto single_out = [&](std::size_t group, const candidate& one) {
    add(group, one);
    groups[group].name += fmt::format(": {}, mult {}", to_go_duration(one.settings.probe_interval),
                                      one.settings.suspicion_multiplier);
  };
  if (result.chosen != nullptr)
    single_out(2, *result.chosen);
  single_out(3, result.current);
  return logarithmic_scatter_plot(fmt::format("Detection time of {} members", options.members),
                                  x_name, "seconds until all know of a crash", groups, thresholds);
}

}  // namespace

std::string tune_report(const tune_options& options, const tune_result& result) {
  const auto head = fmt::format(
      "{} members, loss {}, round trip {}; pauses of each member a day: {}, of {} on average\n"
      "false positives tolerated in the pool, a day: {}\n{}\n\n",
      options.members, options.loss, to_go_duration(options.round_trip), options.pauses_per_day,
      to_go_duration(options.pause_mean), limit_text(options, result), samples_text(options));
  if (result.chosen == nullptr)
    return head + candidate_table(result) + "\n" + consequence_text(options);
  return head + candidate_table(result) + "\n" + consequence_text(options) +
         advice_text(options, result) + "\n" + fault_table(result) + "\n" +
         settings_block(result.chosen->settings, options.is_wan);
}

bool write_tune_plots(const tune_options& options, const tune_result& result) {
  const auto false_positives = [](const candidate& one) {
    return std::max(smallest_rate, one.false_positives());
  };
  return write_file(
             options.plot_folder, "detection_by_false_positives.svg",
             plot_against(options, result, "false positives a day (at the left edge: or fewer)",
                          false_positives, {{"tolerated", result.tolerated}})) &&
         write_file(options.plot_folder, "detection_by_bandwidth.svg",
                    plot_against(options, result, "bytes a second that an idle member sends",
                                 &candidate::bytes_per_second));
}

}  // namespace troupe::gossip_scale
