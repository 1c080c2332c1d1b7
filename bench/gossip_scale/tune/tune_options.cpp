#include "bench/gossip_scale/tune/tune_options.hpp"

#include <algorithm>
#include <thread>

#include "bench/gossip_scale/number_flag.hpp"
#include "bench/gossip_scale/tune/agent_settings.hpp"
#include "messages/go_compat/go_flags.hpp"

namespace troupe::gossip_scale {

namespace {

using namespace std::chrono_literals;

struct tune_flags {
  std::uint64_t members = 128;
  std::string pool = "lan";
  std::string loss = "0.01";
  std::string pauses = "1";
  std::string false_positives = "1";
  std::string excluded = "0.001";
  std::vector<std::string> config;
};

void declare(messages::go_flags& flags, tune_flags& raw, tune_options& made) {
  flags.heading("Your pool")
      .add("members", &raw.members, "pool size")
      .add("pool", &raw.pool, "lan or wan")
      .add("config", &raw.config,
           "an agent's configuration file or directory, for the current settings; may be repeated")
      .add("loss", &raw.loss, "fraction of packets lost, 0 to 0.5; 5 % is 0.05")
      .add("rtt", &made.round_trip, "mean round-trip time")
      .shown_default("1ms; for -pool=wan 100ms")
      .add(
          "pauses", &raw.pauses,
          "times a day that each member stops for a moment, as in a VM migration or under swapping")
      .add("pause-length", &made.pause_mean, "mean length of a pause, exponentially distributed");
  flags.heading("What you tolerate")
      .add("false-positives", &raw.false_positives,
           "running members declared failed, a day, in the whole pool; each ends that node's "
           "sessions")
      .shown_default("as many as with the current settings, and at most 1")
      .add("bandwidth", &made.bytes_per_second_max,
           "bytes a second that an idle member sends; 0: no limit");
  flags.heading("Discovery")
      .add("exclusion", &made.tunes_exclusion,
           "tune exclude_unresponsive_nodes instead; -bandwidth is then what it adds, by default "
           "750")
      .add("excluded", &raw.excluded, "percent of the time that a running node may be excluded");
  flags.heading("Runs")
      .add("crashes", &made.crashes, "crashes to measure for each candidate")
      .add("seed", &made.seed, "seed of the first run")
      .add("cores", &made.cores, "parallel runs")
      .add("plot", &made.plot_folder, "write plots (SVG) into this directory");
}

const char* range_problem(const tune_flags& raw, const tune_options& made) {
  if (raw.members < 3 || raw.members > 100'000)
    return "-members must be from 3 to 100000";
  if (raw.pool != "lan" && raw.pool != "wan")
    return "-pool must be lan or wan";
  if (made.round_trip <= 0s || made.round_trip > 2s)
    return "-rtt must be above 0s and at most 2s";
  if (made.pause_mean < 1ms || made.pause_mean > 1h)
    return "-pause-length must be from 1ms to 1h";
  if (made.crashes < 1 || made.crashes > 10'000 || made.cores < 1 || made.cores > 1024)
    return "-crashes must be from 1 to 10000, -cores from 1 to 1024";
  return nullptr;
}

const char* mode_problem(const messages::go_flags& flags, const tune_options& made) {
  if (!made.tunes_exclusion)
    return flags.given("excluded") ? "-excluded requires -exclusion" : nullptr;
  if (flags.given("false-positives"))
    return "-exclusion takes -excluded instead of -false-positives";
  return made.is_wan ? "-exclusion applies only to the LAN pool" : nullptr;
}

}  // namespace

messages::result<tune_options> parse_tune_options(const std::vector<std::string>& args) {
  tune_flags raw;
  tune_options made;
  made.cores = std::max(1U, std::thread::hardware_concurrency());
  messages::go_flags flags;
  declare(flags, raw, made);
  if (const auto parsed = flags.parse(args); flags.help_requested())
    made.help =
        "Usage: gossip_scale tune [options]\n\nFinds the gossip settings that detect a crash "
        "fastest within a rate of false positives.\n\n" +
        flags.usage();
  else if (!parsed)
    return parsed.error();
  if (!made.help.empty())
    return made;
  if (!flags.rest().empty())
    return messages::failure{messages::errc::bad_request,
                             "unexpected argument \"" + flags.rest().front() + "\"; see -help"};
  made.is_wan = raw.pool == "wan";
  if (!flags.given("rtt"))
    made.round_trip = made.is_wan ? 100ms : 1ms;
  if (made.tunes_exclusion && !flags.given("bandwidth"))
    made.bytes_per_second_max = 750;
  for (const auto* problem : {range_problem(raw, made), mode_problem(flags, made)}) {
    if (problem != nullptr)
      return messages::failure{messages::errc::bad_request, problem};
  }
  const auto loss = number_of("loss", raw.loss, 0, 0.5);
  if (!loss)
    return messages::failure{loss.error().code, loss.error().detail + "; 5 % is 0.05"};
  const auto pauses = number_of("pauses", raw.pauses, 0, 1000);
  const auto tolerated = number_of("false-positives", raw.false_positives, 0.0001, 100'000);
  const auto excluded = number_of("excluded", raw.excluded, 0, 100);
  for (const auto* each : {&pauses, &tolerated, &excluded}) {
    if (!*each)
      return each->error();
  }
  const auto current = read_agent_settings(raw.config, made.is_wan, made.warnings);
  if (!current)
    return current.error();
  made.members = static_cast<std::uint32_t>(raw.members);
  made.loss = *loss;
  made.pauses_per_day = *pauses;
  made.false_positives_per_day = *tolerated;
  made.is_limited_by_current = !flags.given("false-positives");
  made.excluded_percent_max = *excluded;
  made.current = current->detector;
  made.current_exclusion = current->exclusion;
  return made;
}

}  // namespace troupe::gossip_scale
