#include "bench/gossip_scale/detector_options.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <iterator>
#include <string_view>

namespace troupe::gossip_scale {

namespace {

using actors::gossip::swim::swim_settings;
using messages::errc;
using messages::failure;
using messages::result;
using std::chrono::nanoseconds;

struct number_option {
  const char* name;
  const char* help;
  bool is_whole;
  void (*set)(swim_settings&, double);
};

struct time_option {
  const char* name;
  const char* help;
  nanoseconds& (*field)(swim_settings&);
};

struct switch_option {
  const char* name;
  const char* help;
  bool& (*field)(swim_settings&);
};

constexpr number_option numbers[] = {
    {"alpha",
     "minimum suspicion timeout, in units of log10(members) probe intervals (suspicion_mult)",
     false, [](swim_settings& of, double to) { of.suspicion_multiplier = to; }},
    {"beta", "maximum suspicion timeout, as a multiple of the minimum", false,
     [](swim_settings& of, double to) { of.suspicion_max_multiplier = to; }},
    {"indirect-checks", "members asked for an indirect probe after a ping times out", true,
     [](swim_settings& of, double to) { of.indirect_checks = static_cast<int>(to); }},
    {"gossip-nodes", "members to gossip to per interval (gossip_nodes)", true,
     [](swim_settings& of, double to) { of.gossip_nodes = static_cast<int>(to); }},
    {"retransmit", "transmissions per update, in units of log10(members + 1) (retransmit_mult)",
     true, [](swim_settings& of, double to) { of.retransmit_multiplier = static_cast<int>(to); }},
    {"health-max", "maximum local health score (the paper's S)", true,
     [](swim_settings& of, double to) { of.lifeguard.health_score_max = static_cast<int>(to); }},
    {"confirmations",
     "confirmations that cut a suspicion to its minimum timeout (the paper's K); -1: alpha - 2",
     true,
     [](swim_settings& of, double to) {
       of.lifeguard.confirmations_wanted = static_cast<int>(to);
     }},
    {"nack-after", "fraction of the probe timeout after which an indirect prober sends a nack",
     false, [](swim_settings& of, double to) { of.lifeguard.nack_after = to; }},
    {"packet-bytes", "maximum packet size", true,
     [](swim_settings& of, double to) {
       of.packet_bytes_max = static_cast<std::size_t>(std::max(0.0, to));
     }},
};

constexpr time_option times[] = {
    {"probe-interval", "interval between probes (probe_interval)",
     [](swim_settings& of) -> nanoseconds& { return of.probe_interval; }},
    {"probe-timeout", "ack timeout before indirect probes start (probe_timeout)",
     [](swim_settings& of) -> nanoseconds& { return of.probe_timeout; }},
    {"gossip-interval", "interval between gossip rounds (gossip_interval)",
     [](swim_settings& of) -> nanoseconds& { return of.gossip_interval; }},
    {"gossip-to-the-dead", "how long dead members still receive gossip",
     [](swim_settings& of) -> nanoseconds& { return of.gossip_to_the_dead_time; }},
    {"push-pull-interval",
     "interval between full state syncs, for up to 32 members; 0s disables them",
     [](swim_settings& of) -> nanoseconds& { return of.push_pull_interval; }},
    {"growth-interval", "delay of the extra push/pull after a view has grown; 0s disables it",
     [](swim_settings& of) -> nanoseconds& { return of.growth_interval; }},
    {"join-storm-wait", "how long join responses are batched during a join storm; 0s disables it",
     [](swim_settings& of) -> nanoseconds& { return of.join_storm_wait; }},
};

constexpr switch_option switches[] = {
    {"stream-pings", "fall back to a TCP ping",
     [](swim_settings& of) -> bool& { return of.stream_pings; }},
    {"lha-probe", "a member with a poor local health score probes less often",
     [](swim_settings& of) -> bool& { return of.lifeguard.local_health_probe; }},
    {"lha-suspicion", "start with the maximum suspicion timeout; confirmations shorten it",
     [](swim_settings& of) -> bool& { return of.lifeguard.local_health_suspicion; }},
    {"buddy", "a ping to a suspected member carries the suspicion",
     [](swim_settings& of) -> bool& { return of.lifeguard.buddy_system; }},
    {"stretch-timeout", "a poor local health score also extends the ack timeout (as in the paper)",
     [](swim_settings& of) -> bool& { return of.lifeguard.stretches_probe_timeout; }},
    {"count-failed-probes",
     "a failed probe worsens the health score in addition to its missed nacks (as in the paper)",
     [](swim_settings& of) -> bool& { return of.lifeguard.failed_probe_always_counts; }},
    {"listen-first", "self-ping before accusing, so that queued packets are read first",
     [](swim_settings& of) -> bool& { return of.lifeguard.listens_first; }},
    {"ping-again", "repeat the direct ping along with the indirect probes",
     [](swim_settings& of) -> bool& { return of.lifeguard.pings_again; }},
    {"settle-directly",
     "send a suspicion directly to the accused, and the refutation to the accuser",
     [](swim_settings& of) -> bool& { return of.lifeguard.settles_directly; }},
    {"call-the-dead", "notify dead members periodically, so that live ones refute",
     [](swim_settings& of) -> bool& { return of.lifeguard.calls_the_dead; }},
    {"verify-deaths", "repeat accusations, and let a member refute an unexpected death report",
     [](swim_settings& of) -> bool& { return of.lifeguard.verifies_deaths; }},
    {"damp-refutations", "hold out members that refute repeatedly",
     [](swim_settings& of) -> bool& { return of.damping.counts_refutations; }},
};

result<double> number_in(const number_option& option, std::string_view text) {
  constexpr double most = 1e9;  // the settings' own ranges are far within
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  // Written so that a NaN is refused.
  const bool is_number =
      error == std::errc{} && end == text.data() + text.size() && value >= -most && value <= most;
  if (!is_number || (option.is_whole && value != std::trunc(value)))
    return failure{errc::bad_request, std::string{"-"} + option.name + " must be a " +
                                          (option.is_whole ? "whole " : "") + "number"};
  return value;
}

}  // namespace

detector_options::detector_options()
    : numbers_(std::size(numbers)), times_(std::size(times)), switches_(std::size(switches)) {}

void detector_options::declare(messages::go_flags& flags) {
  flags.heading("Failure detector (each overrides -settings; -name=false disables a switch)");
  for (std::size_t i = 0; i < numbers_.size(); ++i)
    flags.add(numbers[i].name, &numbers_[i], numbers[i].help);
  for (std::size_t i = 0; i < times_.size(); ++i)
    flags.add(times[i].name, &times_[i], times[i].help);
  for (std::size_t i = 0; i < switches_.size(); ++i)
    flags.add(switches[i].name, &switches_[i], switches[i].help);
  flags.add("damp-returns", &ignored_, "no effect; accepted for the scripts of earlier releases");
}

result<void> detector_options::apply(swim_settings& into) const {
  for (std::size_t i = 0; i < numbers_.size(); ++i) {
    if (!numbers_[i])
      continue;
    const auto value = number_in(numbers[i], *numbers_[i]);
    if (!value)
      return value.error();
    numbers[i].set(into, *value);
  }
  for (std::size_t i = 0; i < times_.size(); ++i)
    if (times_[i])
      times[i].field(into) = *times_[i];
  for (std::size_t i = 0; i < switches_.size(); ++i)
    if (switches_[i])
      switches[i].field(into) = *switches_[i];
  return validate(into);
}

}  // namespace troupe::gossip_scale
