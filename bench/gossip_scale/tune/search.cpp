#include "bench/gossip_scale/tune/search.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

#include "bench/gossip_scale/run_many.hpp"
#include "bench/gossip_scale/statistics.hpp"

namespace troupe::gossip_scale {

namespace {

using namespace std::chrono_literals;

constexpr double seconds_per_day = 86'400;
constexpr double never = std::numeric_limits<double>::infinity();
// With a probe interval of so many round trips, a probe fails from loss and not from latency.
constexpr int round_trips_per_probe = 5;
// The loss is raised until this many probes prove the bound, but no further than the limit, beyond
// which gossip itself fails.
constexpr double probes_wanted = 200'000;
constexpr double raised_loss_max = 0.2;
constexpr double probes_max = 20'000'000;
constexpr int probes_per_member_and_run = 200;
// Of two candidates this close, the one with less traffic is better.
constexpr double nearly_as_fast = 1.1;

double in_seconds(nanoseconds time) {
  return std::chrono::duration<double>(time).count();
}

// Both direct pings and every indirect one lose a packet.
double probe_failure_chance(double loss, const swim::swim_settings& settings) {
  return std::pow(1 - std::pow(1 - loss, 2), 2) *
         std::pow(1 - std::pow(1 - loss, 4), settings.indirect_checks);
}

// Of a Poisson count, with 95 % confidence (Wilson and Hilferty's approximation).
double count_upper_bound(std::uint64_t count) {
  const auto next = static_cast<double>(count + 1);
  return count == 0 ? 3 : next * std::pow(1 - 1 / (9 * next) + 1.645 / (3 * std::sqrt(next)), 3);
}

// A paused member looks crashed until its refutation has spread, which takes as long as any update.
double chance_that_a_pause_fails(const figures& crashes, double spread_s, nanoseconds pause_mean) {
  double sum = 0;
  for (const auto detection_s : crashes.first_detection_s)
    sum += std::exp(-std::max(0.0, detection_s - spread_s) / in_seconds(pause_mean));
  return sum / static_cast<double>(crashes.first_detection_s.size());
}

}  // namespace

std::vector<swim::swim_settings> settings_search::grid() const {
  std::vector<swim::swim_settings> all;
  for (const nanoseconds interval :
       {200ms, 300ms, 500ms, 750ms, 1000ms, 1500ms, 2000ms, 3000ms, 5000ms, 10'000ms}) {
    if (interval < round_trips_per_probe * options_.round_trip)
      continue;
    for (const int multiplier : {3, 4, 5, 6, 8}) {
      auto& settings = all.emplace_back(options_.current);
      settings.probe_interval = interval;
      settings.probe_timeout = interval / 2;
      settings.suspicion_multiplier = multiplier;
      // A refutation must spread within the suspicion timeout, which shrinks with the interval.
      settings.gossip_interval = std::min(settings.gossip_interval, interval / 5);
    }
  }
  return all;
}

scenario settings_search::pool_with(const swim::swim_settings& settings) const {
  scenario what;
  what.members = options_.members;
  what.settings = settings;
  what.network = {.latency_min = options_.round_trip * 4 / 10,
                  .latency_tail = options_.round_trip / 10,
                  .loss = options_.loss};
  what.quiesce = 2 * settings.probe_interval;
  return what;
}

figures settings_search::run_seeds(const scenario& what, std::uint64_t runs,
                                   std::uint64_t first) const {
  std::vector<planned_run> plan;
  plan.reserve(runs);
  for (std::uint64_t n = 0; n < runs; ++n)
    plan.push_back({what, options_.seed + first + n});
  figures sum;
  for (const auto& each : run_all(plan, static_cast<unsigned>(options_.cores), *stop_, {}).done)
    sum.add(each);
  return sum;
}

// If no member confirms a suspicion, and the first probe comes late.
nanoseconds settings_search::detection_time_max(const swim::swim_settings& settings) const {
  const double suspicion = settings.suspicion_multiplier * settings.suspicion_max_multiplier *
                           std::max(1.0, std::log10(options_.members));
  return settings.probe_interval * std::lround(suspicion + 20) + 20 * settings.gossip_interval;
}

double settings_search::idle_bandwidth(const swim::swim_settings& settings) {
  constexpr double udp_and_ip_header_bytes = 28;
  constexpr std::chrono::seconds member_time{20'000};  // for enough push/pulls
  auto& known = bandwidth_by_probe_interval_[settings.probe_interval];
  if (known > 0)
    return known;
  auto what = pool_with(settings);
  what.as_agents = agent_release::today;
  what.duration = std::max<nanoseconds>(10 * settings.probe_interval, member_time / what.members);
  const auto idle = run_seeds(what, 1);
  known = (static_cast<double>(idle.total.wire_bytes) +
           static_cast<double>(idle.total.packets_sent) * udp_and_ip_header_bytes) /
          (idle.virtual_s * what.members);
  return known;
}

candidate settings_search::measure(const swim::swim_settings& settings) {
  auto what = pool_with(settings);
  what.crashes =
      static_cast<std::uint32_t>(std::clamp<std::uint64_t>(what.members / 64, 1, options_.crashes));
  what.duration = detection_time_max(settings);
  what.ends_when_detected = true;
  const auto crashes = run_seeds(what, (options_.crashes + what.crashes - 1) / what.crashes);
  candidate one{.settings = settings,
                .first_detection_s = never,
                .dissemination_s = never,
                .bytes_per_second = idle_bandwidth(settings)};
  if (crashes.undetected > 0 || crashes.full_dissemination_s.empty())
    return one;
  one.first_detection_s = percentile(crashes.first_detection_s, 50);
  one.dissemination_s = percentile(crashes.full_dissemination_s, 50);
  one.from_pauses = options_.pauses_per_day * options_.members *
                    chance_that_a_pause_fails(crashes, one.dissemination_s - one.first_detection_s,
                                              options_.pause_mean);
  return one;
}

void settings_search::bound_loss(candidate& one) const {
  const auto& settings = one.settings;
  auto what = pool_with(settings);
  const bool is_slack = settings.probe_interval >= round_trips_per_probe * options_.round_trip &&
                        2 * settings.probe_timeout <= settings.probe_interval * 6 / 5;
  if (is_slack && options_.loss == 0) {
    one.from_loss = 0;
    return;
  }
  const double left = options_.false_positives_per_day - one.from_pauses;
  const double allowed = left > 0 ? left : options_.false_positives_per_day;
  // The probes of a day at the real loss fail as often as this many at the simulated one.
  const double real_day = what.members * seconds_per_day / in_seconds(settings.probe_interval);
  double day = real_day;
  while (is_slack && 3 * day / allowed > probes_wanted && what.network.loss < raised_loss_max) {
    what.network.loss = std::min(raised_loss_max, what.network.loss * 1.1);
    day = real_day * probe_failure_chance(options_.loss, settings) /
          probe_failure_chance(what.network.loss, settings);
  }
  what.duration =
      std::max(probes_per_member_and_run * settings.probe_interval, detection_time_max(settings));
  const double probes_per_run =
      what.members * (in_seconds(what.duration) / in_seconds(settings.probe_interval));
  const double enough = std::min(probes_max, 3 * day / allowed);
  std::uint64_t failed = 0;
  double probes = 0;
  // In batches of a fixed size, so that the result does not depend on the number of cores.
  const auto batch =
      static_cast<std::uint64_t>(std::ceil(std::min(enough, probes_wanted) / probes_per_run));
  for (std::uint64_t done = 0; probes < enough && failed == 0 && !*stop_; done += batch) {
    failed += run_seeds(what, batch, done).wrongly_failed;
    probes += static_cast<double>(batch) * probes_per_run;
  }
  one.from_loss = count_upper_bound(failed) / probes * day;
}

bool settings_search::is_tolerated(const candidate& one) const {
  const auto limit = static_cast<double>(options_.bytes_per_second_max);
  return std::isfinite(one.dissemination_s) && (limit == 0 || one.bytes_per_second <= limit) &&
         one.false_positives() <= options_.false_positives_per_day;
}

const candidate* settings_search::choose(std::vector<candidate>& all) const {
  std::ranges::stable_sort(all, {}, &candidate::dissemination_s);
  const candidate* best = nullptr;
  double slowest = never;
  for (auto& one : all) {
    const bool is_better = best == nullptr || (one.dissemination_s <= slowest &&
                                               one.bytes_per_second < best->bytes_per_second);
    if (!is_better || !is_tolerated(one))
      continue;
    bound_loss(one);
    if (!is_tolerated(one))
      continue;
    slowest = std::min(slowest, one.dissemination_s * nearly_as_fast);
    best = &one;
  }
  return best;
}

fault_outcomes settings_search::try_faults(const swim::swim_settings& settings) const {
  constexpr std::uint32_t rack_members_max = 40;
  auto rack = pool_with(settings);
  auto one_way = rack;
  auto flapping = rack;
  rack.rack_members = std::clamp(rack.members / 4, 1U, rack_members_max);
  rack.duration = 2 * detection_time_max(settings);
  rack.ends_when_detected = true;
  one_way.lossy_members = 1;
  one_way.lossy_inbound = one_way_loss_share;
  flapping.flapping_members = 1;
  one_way.duration = flapping.duration = fault_duration;
  return {rack.rack_members, run_seeds(rack, 1), run_seeds(one_way, 1), run_seeds(flapping, 1)};
}

}  // namespace troupe::gossip_scale
