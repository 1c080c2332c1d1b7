#include "bench/gossip_scale/steady_bandwidth.hpp"

#include <algorithm>
#include <cmath>

namespace troupe::gossip_scale {

namespace {

using fractional_seconds = std::chrono::duration<double>;

double sent_bytes(const gossip_world& world) {
  constexpr std::uint64_t udp_and_ip_header_bytes = 28;
  const auto sent = world.total();
  return static_cast<double>(sent.wire_bytes + sent.packets_sent * udp_and_ip_header_bytes);
}

double packet_bytes_per_second(gossip_world& world, nanoseconds probe_interval,
                               const std::atomic<bool>& stop) {
  constexpr std::uint32_t probes_wanted = 10'000;
  const auto rounds = std::clamp(probes_wanted / world.size(), 10U, 200U);
  world.run_for(2 * probe_interval);  // until every member probes
  const double before = sent_bytes(world);
  for (std::uint32_t round = 0; round < rounds && !stop; ++round)
    world.run_for(probe_interval);
  return (sent_bytes(world) - before) / fractional_seconds(rounds * probe_interval).count() /
         world.size();
}

// A member starts one push/pull per interval and, on average, answers one.
double views_sent_per_second(const scenario& what) {
  const double interval_s = fractional_seconds(what.settings.push_pull_interval).count();
  // As in swim_core::push_pull_interval().
  const double scale = std::max(1.0, std::ceil(std::log2(what.members / 32.0)) + 1);
  return interval_s > 0 ? 2 / (interval_s * scale) : 0;
}

}  // namespace

steady_bandwidth measure_steady_bandwidth(const scenario& what, const std::atomic<bool>& stop) {
  // A larger pool has as many probes per member, and a proportionally larger view.
  constexpr std::uint32_t members_max = 10'000;
  world_options idle{.members = std::min(what.members, members_max),
                     .settings = what.settings,
                     .network = what.network,
                     .as_agents = agent_release::today,
                     .exclusion = what.exclusion};
  idle.settings.push_pull_interval = {};
  gossip_world world(idle);
  const double view_bytes =
      static_cast<double>(world.view_wire_bytes({0})) * what.members / idle.members;
  return {.packets = packet_bytes_per_second(world, what.settings.probe_interval, stop),
          .push_pull = view_bytes * views_sent_per_second(what)};
}

}  // namespace troupe::gossip_scale
