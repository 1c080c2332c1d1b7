#include "bench/gossip_scale/tune/search.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

#include "bench/gossip_scale/run_many.hpp"
#include "bench/gossip_scale/statistics.hpp"
#include "bench/gossip_scale/steady_bandwidth.hpp"

namespace troupe::gossip_scale {

namespace {

using namespace std::chrono_literals;

constexpr double seconds_per_day = 86'400;
constexpr double never = std::numeric_limits<double>::infinity();
// With a probe interval of so many round trips, a probe fails from loss and not from latency.
constexpr int round_trips_per_probe = 5;
// The chance that loss fails a member hardly depends on the pool's size, but simulating it does.
constexpr std::uint32_t loss_members_max = 64;
constexpr double loss_probes_max = 400'000;
constexpr int probes_per_member_and_run = 200;
constexpr std::uint64_t failures_wanted = 30;
constexpr std::uint64_t failures_for_a_slope = 10;
// Of two candidates this close, the one with less traffic is better.
constexpr double nearly_as_fast = 1.1;

double in_seconds(nanoseconds time) {
  return std::chrono::duration<double>(time).count();
}

// Both direct pings, every indirect one and the TCP ping lose a packet.
double probe_failure_chance(double loss, const swim::swim_settings& settings) {
  return std::pow(1 - std::pow(1 - loss, 2), 2) *
         std::pow(1 - std::pow(1 - loss, 4), settings.indirect_checks + 1);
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
  auto& known = bandwidth_by_probe_interval_[settings.probe_interval];
  if (known == 0)
    known = measure_steady_bandwidth(pool_with(settings), *stop_).total();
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

settings_search::loss_sample settings_search::sample_loss(const swim::swim_settings& settings,
                                                          double loss) const {
  constexpr std::uint64_t batch = 4;  // fixed, so that the result does not depend on the cores
  auto what = pool_with(settings);
  what.members = std::min(what.members, loss_members_max);
  what.network.loss = loss;
  what.duration = probes_per_member_and_run * settings.probe_interval;
  loss_sample sample{.loss = loss};
  std::uint64_t runs = 0;
  while (sample.probes < loss_probes_max && sample.failures < failures_wanted && !*stop_) {
    sample.failures += run_seeds(what, batch, runs).wrongly_failed;
    runs += batch;
    sample.probes = static_cast<double>(runs * what.members) * probes_per_member_and_run;
  }
  // A member counts once in a run.
  sample.is_saturated = 2 * sample.failures > runs * what.members;
  return sample;
}

// Failures are too rare to count at a realistic loss, so they are counted at falling higher ones.
settings_search::loss_estimate settings_search::failures_per_probe(
    const swim::swim_settings& settings) const {
  const double real = options_.loss;
  const bool fails_only_by_loss =
      settings.probe_interval >= round_trips_per_probe * options_.round_trip &&
      settings.probe_timeout <= settings.probe_interval * 3 / 5;
  if (fails_only_by_loss && real == 0)
    return {};
  double bound = 1;
  double extrapolated = 1;
  std::optional<loss_sample> higher;
  for (const double raised : {0.5, 0.4, 0.32, 0.25, 0.2, 0.16, 0.12, 0.0}) {
    const auto sample = sample_loss(settings, fails_only_by_loss ? std::max(raised, real) : real);
    const double rate = static_cast<double>(sample.failures) / sample.probes;
    const double at_most = count_upper_bound(sample.failures) / sample.probes;
    if (sample.loss == real && sample.failures >= failures_for_a_slope)
      return {rate};
    if (sample.loss == real)
      return {std::min({at_most, bound, extrapolated}), !fails_only_by_loss};
    if (!sample.is_saturated)
      bound = std::min(bound, at_most * probe_failure_chance(real, settings) /
                                  probe_failure_chance(sample.loss, settings));
    if (sample.failures < failures_for_a_slope)
      break;
    // The curve gets steeper as the loss falls, so a power law overestimates.
    if (higher) {
      const double ratio = static_cast<double>(higher->failures) / higher->probes / rate;
      const double exponent = std::log(ratio) / std::log(higher->loss / sample.loss);
      extrapolated = rate * std::pow(real / sample.loss, exponent);
    }
    higher = sample;
  }
  return {std::min(bound, extrapolated)};
}

void settings_search::measure_loss(candidate& one) const {
  const auto failures = failures_per_probe(one.settings);
  one.is_loss_a_bound = failures.is_bound;
  one.from_loss = failures.per_probe * options_.members * seconds_per_day /
                  in_seconds(one.settings.probe_interval);
}

double settings_search::tolerate_no_more_than(const candidate& one) {
  // An upper bound may be far above the true rate, and would admit worse settings.
  const double known = one.is_loss_a_bound ? one.from_pauses : one.false_positives();
  return options_.false_positives_per_day = std::min(options_.false_positives_per_day, known);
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
    if (!one.from_loss)
      measure_loss(one);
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
