#include "bench/gossip_scale/simulate_options.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <thread>
#include <utility>

#include "bench/gossip_scale/detector_options.hpp"
#include "bench/gossip_scale/named_settings.hpp"
#include "bench/gossip_scale/number_flag.hpp"
#include "bench/gossip_scale/paper_plan.hpp"
#include "messages/go_compat/go_flags.hpp"

namespace troupe::gossip_scale {

namespace {

using messages::errc;
using messages::failure;
using messages::result;
using swim::swim_settings;

// What the flags fill; texts are numbers with a fraction.
struct raw_options {
  std::string settings = "lan";
  std::string loss = "0";
  std::string lossy_inbound = "0.8";
  std::string lossy_outbound = "0";
  std::string members = "128";
  std::uint64_t crashes = 0;
  std::uint64_t leaves = 0;
  std::uint64_t anomalies = 0;
  std::uint64_t lossy = 0;
  std::uint64_t flip_flop = 0;
  std::uint64_t one_way = 0;
  std::uint64_t rack = 0;
  std::uint64_t flapping = 0;
  std::uint64_t slow = 0;
  bool stopped = false;
  bool as_agents = false;
  messages::exclusion_timing exclusion;
  nanoseconds anomaly_length = std::chrono::seconds{16};
  nanoseconds anomaly_interval{0};
};

void declare_pool(messages::go_flags& flags, raw_options& raw, simulate_options& made) {
  flags.heading("Pool")
      .add("members", &raw.members, "pool size (128); a list such as 128,1000,10000 compares sizes")
      .add("settings", &raw.settings,
           "preset (lan): lan or agent, wan, local, development; consul; the paper's swim, "
           "lha-probe, lha-suspicion, buddy, lifeguard; or any other configuration that the paper "
           "command "
           "reports")
      .add("as-agents", &raw.as_agents,
           "give members an agent's tags and coordinates, and report compressed bytes")
      .add("bootstrap", &made.what.bootstrap,
           "start with empty views; all members join through one")
      .add("join-time", &made.what.join_time,
           "time from the first of these joins to the last (0s)");
  flags.heading("Discovery")
      .add("exclusion", &made.what.measures_discovery,
           "turn exclude_unresponsive_nodes on, and compare what callers see with other detectors")
      .add("exclusion-probe-interval", &raw.exclusion.probe_interval, "as exclusion_probe_interval")
      .add("exclusion-timeout", &raw.exclusion.timeout, "as exclusion_timeout");
  flags.heading("Network")
      .add("loss", &raw.loss, "fraction of UDP packets lost, 0 to 1 (0)")
      .add("latency", &made.what.network.latency_min, "minimum one-way latency (100us)")
      .add("latency-tail", &made.what.network.latency_tail,
           "mean of the random extra latency (100us)");
}

void declare_runs(messages::go_flags& flags, raw_options& raw, simulate_options& made) {
  flags.heading("Faults")
      .add("crashes", &raw.crashes, "members that crash, all at once")
      .add("leaves", &raw.leaves, "members that leave, all at once")
      .add("anomalies", &raw.anomalies, "members whose network I/O blocks (the paper's C)")
      .add("anomaly-length", &raw.anomaly_length, "duration of an anomaly (the paper's D; 16s)")
      .add("anomaly-interval", &raw.anomaly_interval,
           "time between anomalies (the paper's I); 0s: a single anomaly")
      .add("stopped", &raw.stopped, "anomalies pause the whole process, timers included")
      .add("lossy", &raw.lossy, "members with packet loss, by default one-way")
      .add("lossy-inbound", &raw.lossy_inbound, "their inbound loss, 0 to 1 (0.8)")
      .add("lossy-outbound", &raw.lossy_outbound, "their outbound loss, 0 to 1")
      .add("rack", &raw.rack, "members that lose their uplink together, and still reach each other")
      .add("flapping", &raw.flapping, "members whose link is down in every other period")
      .add("flapping-period", &made.what.flapping_period, "length of that period")
      .add("flip-flop", &raw.flip_flop, "members that receive nothing in every other period")
      .add("flip-flop-period", &made.what.flip_flop_period, "length of that period (20s)")
      .add("one-way-links", &raw.one_way,
           "random member pairs that are partitioned in one direction")
      .add("handling", &made.what.handling_time, "processing time per packet, for all members (0s)")
      .add("slow", &raw.slow, "members that process packets slowly")
      .add("slow-handling", &made.what.slow_handling_time, "their processing time per packet")
      .add("churn", &made.what.churn_interval,
           "interval at which a member crashes, to restart three intervals later; 0s: no churn")
      .add("quiesce", &made.what.quiesce, "time before the first fault (15s)")
      .add("duration", &made.what.duration, "time simulated after that (2m)");
  flags.heading("Runs")
      .add("seed", &made.seed, "seed of the first run; each further run adds 1 (1)")
      .add("runs", &made.runs, "number of runs (1)")
      .add("cores", &made.cores, "parallel runs (all cores)")
      .add("csv", &made.csv_file, "write one CSV row per run to this file")
      .add("plot", &made.plot_folder, "write plots (SVG) into this directory")
      .add("json", &made.json_file, "write one JSON object per run to this file");
}

result<swim_settings> settings_of(const std::string& name, const detector_options& detector) {
  auto found = settings_named(name);
  for (const auto& each : paper_configurations())
    if (each.name == name)
      found = each.settings;
  if (!found)
    return failure{errc::bad_request, "-settings " + name + " is unknown; see -help"};
  if (auto applied = detector.apply(*found); !applied)
    return applied.error();
  return *found;
}

// Numbers of members, with commas between them.
result<std::vector<std::uint32_t>> sizes_of(std::string_view text) {
  constexpr std::uint32_t members_max = 1'000'000;
  constexpr std::size_t sizes_max = 64;
  std::vector<std::uint32_t> made;
  for (auto at = text.data(), last = at + text.size();; ++at) {
    std::uint32_t members = 0;
    const auto [end, error] = std::from_chars(at, last, members);
    if (error != std::errc{} || (end != last && *end != ',') || members < 2 ||
        members > members_max || made.size() == sizes_max)
      return failure{
          errc::bad_request,
          "-members must be from 2 to 1000000, or a comma-separated list of up to 64 such numbers"};
    made.push_back(members);
    if (at = end; at == last)
      return made;
  }
}

result<void> check_faults(const raw_options& raw, const scenario& what, std::uint64_t fewest) {
  std::uint64_t struck = 0;
  for (const auto part : {raw.crashes, raw.leaves, raw.anomalies, raw.lossy, raw.flip_flop,
                          raw.slow, raw.rack, raw.flapping}) {
    struck += std::min(part, fewest);  // cannot overflow
    if (struck >= fewest)
      return failure{errc::bad_request,
                     "the faults must leave at least one healthy member; raise -members"};
  }
  if (raw.one_way > fewest * 64)
    return failure{errc::bad_request, "-one-way-links must be at most 64 per member"};
  if (raw.slow > 0 && what.slow_handling_time <= nanoseconds{0})
    return failure{errc::bad_request, "-slow requires -slow-handling"};
  if (raw.flip_flop > 0 && what.flip_flop_period < std::chrono::milliseconds{1})
    return failure{errc::bad_request, "-flip-flop-period must be at least 1ms"};
  if (what.flapping_period < std::chrono::milliseconds{1})
    return failure{errc::bad_request, "-flapping-period must be at least 1ms"};
  if (what.churn_interval > nanoseconds{0} && what.churn_interval < std::chrono::milliseconds{1})
    return failure{errc::bad_request, "-churn must be 0s or at least 1ms"};
  constexpr auto time_max = std::chrono::hours{24 * 365};
  for (const auto time :
       {what.quiesce, what.duration, what.network.latency_min, what.network.latency_tail,
        raw.anomaly_interval, raw.anomaly_length, what.flip_flop_period, what.join_time,
        what.slow_handling_time, what.handling_time, what.churn_interval, what.flapping_period})
    if (time < nanoseconds{0} || time > time_max)
      return failure{errc::bad_request, "durations must be from 0s to one year"};
  if (raw.anomalies > 0 && raw.anomaly_length + raw.anomaly_interval <= nanoseconds{0})
    return failure{errc::bad_request, "-anomaly-length must be greater than 0s"};
  return {};
}

result<void> fill_scenario(const raw_options& raw, simulate_options& made) {
  auto& what = made.what;
  auto sizes = sizes_of(raw.members);
  if (!sizes)
    return sizes.error();
  made.sizes = std::move(*sizes);
  if (const auto valid = check_faults(raw, what, std::ranges::min(made.sizes)); !valid)
    return valid.error();
  const auto loss = number_of("loss", raw.loss, 0, 1);
  if (!loss)
    return loss.error();
  const auto lossy_inbound = number_of("lossy-inbound", raw.lossy_inbound, 0, 1);
  if (!lossy_inbound)
    return lossy_inbound.error();
  const auto lossy_outbound = number_of("lossy-outbound", raw.lossy_outbound, 0, 1);
  if (!lossy_outbound)
    return lossy_outbound.error();
  what.lossy_outbound = *lossy_outbound;
  what.rack_members = static_cast<std::uint32_t>(raw.rack);
  what.flapping_members = static_cast<std::uint32_t>(raw.flapping);
  what.members = made.sizes.front();
  if (raw.as_agents)
    what.as_agents = agent_release::today;
  what.network.loss = *loss;
  what.crashes = static_cast<std::uint32_t>(raw.crashes);
  what.leaves = static_cast<std::uint32_t>(raw.leaves);
  what.lossy_members = static_cast<std::uint32_t>(raw.lossy);
  what.lossy_inbound = *lossy_inbound;
  what.flip_flop_members = static_cast<std::uint32_t>(raw.flip_flop);
  what.one_way_links = static_cast<std::uint32_t>(raw.one_way);
  what.slow_members = static_cast<std::uint32_t>(raw.slow);
  what.anomalies = {.members = static_cast<std::uint32_t>(raw.anomalies),
                    .length = raw.anomaly_length,
                    .interval = raw.anomaly_interval,
                    .kind = raw.stopped ? standstill::stopped : standstill::blocked_io};
  return {};
}

result<void> refuse_unused(const messages::go_flags& flags) {
  for (const auto& [detail, fault] :
       {std::pair("anomaly-length", "anomalies"), std::pair("anomaly-interval", "anomalies"),
        std::pair("stopped", "anomalies"), std::pair("lossy-inbound", "lossy"),
        std::pair("lossy-outbound", "lossy"), std::pair("flapping-period", "flapping"),
        std::pair("flip-flop-period", "flip-flop"), std::pair("slow-handling", "slow"),
        std::pair("join-time", "bootstrap"), std::pair("exclusion-probe-interval", "exclusion"),
        std::pair("exclusion-timeout", "exclusion")}) {
    if (flags.given(detail) && !flags.given(fault))
      return failure{errc::bad_request, std::string("-") + detail + " requires -" + fault};
  }
  return {};
}

}  // namespace

result<simulate_options> parse_simulate_options(const std::vector<std::string>& args) {
  raw_options raw;
  simulate_options made;
  made.cores = std::max(1U, std::thread::hardware_concurrency());
  messages::go_flags flags;
  detector_options detector;
  declare_pool(flags, raw, made);
  detector.declare(flags);
  declare_runs(flags, raw, made);
  if (const auto parsed = flags.parse(args); !parsed)
    return flags.help_requested() ? failure{errc::bad_request, flags.usage()} : parsed.error();
  if (!flags.rest().empty())
    return failure{errc::bad_request,
                   "unexpected argument \"" + flags.rest().front() + "\"; see -help"};
  constexpr std::uint64_t runs_max = 1'000'000;
  if (made.runs < 1 || made.runs > runs_max || made.cores < 1 || made.cores > 1024)
    return failure{errc::bad_request, "-runs must be from 1 to 1000000, -cores from 1 to 1024"};
  auto settings = settings_of(raw.settings, detector);
  if (!settings)
    return settings.error();
  made.what.settings = *settings;
  if (const auto filled = fill_scenario(raw, made); !filled)
    return filled.error();
  if (const auto used = refuse_unused(flags); !used)
    return used.error();
  if (const auto valid = check_exclusion_timing(raw.exclusion); !valid)
    return valid.error();
  if (made.what.measures_discovery)
    made.what.exclusion = raw.exclusion;
  made.settings_name = raw.settings;
  return made;
}

}  // namespace troupe::gossip_scale
