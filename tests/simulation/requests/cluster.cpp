#include "tests/simulation/requests/cluster.hpp"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace troupe::simulation {

using namespace std::chrono_literals;

cluster::cluster(universe& world, std::filesystem::path folder)
    : world_(world), folder_(std::move(folder)), network_(world) {
  for (host at = 0; at < hosts; ++at)
    start(at);
  trace_servers();
}

void cluster::trace_servers() {
  for (host at = 0; at < servers; ++at) {
    const auto& server = *agents_[at];
    const auto leader = server.leads.leader();
    const auto state = fmt::format("-- {}: leader [{}], relay [{}], {}", name_of(at),
                                   leader ? *leader : "", server.seen->relay(),
                                   actors::is_outdated(server.leads) ? "outdated" : "current");
    if (std::exchange(traced_[at], state) != state)
      world_.trace(state);
  }
  world_.after(50ms, [this] { trace_servers(); });
}

// The killed process is never run again, and keeps its files open. The next gets a copy of them.
void cluster::start(host at) {
  const auto data = folder_ / std::to_string(++starts_);
  if (agents_[at] != nullptr)
    std::filesystem::copy(agents_[at]->data(), data, std::filesystem::copy_options::recursive);
  agents_[at] = new agent(world_, network_, at, data);
}

std::optional<host> cluster::leader() const {
  for (host at = 0; at < servers; ++at) {
    if (!agents_[at]->running.is_dead() && agents_[at]->leads.lease_is_valid())
      return at;
  }
  return std::nullopt;
}

void cluster::changed(const std::string& what) {
  stable_since_ = world_.now();
  world_.trace("== " + what);
}

void cluster::cut_links(std::uint64_t pattern) {
  const auto first = leader().value_or(0);
  std::string text;
  network_.cut.clear();
  for (host from = 0; from < hosts; ++from) {
    for (host to = 0; to < servers; ++to) {
      if (from == to || (std::exchange(pattern, pattern >> 1U) & 1U) == 0)
        continue;
      const std::pair link{from < servers ? (first + from) % servers : from,
                           (first + to) % servers};
      network_.cut.insert(link);
      text += fmt::format(" {}>{}", link.first, link.second);
    }
  }
  changed(fmt::format("{} leads; cut:{}", name_of(first), text));
}

void cluster::kill(host server) {
  changed("kill " + name_of(server));
  agents_[server]->running.kill();
  network_.close_all(server);
}

void cluster::pause(host server) {
  changed("pause " + name_of(server));
  agents_[server]->running.set_paused(is_paused_[server] = true);
}

void cluster::set_disk_time(host server, duration time) {
  changed(fmt::format("a write of {} takes {} ms", name_of(server), time / 1ms));
  is_stalled_[server] = time > 1s;
  agents_[server]->running.set_disk_time(time);
}

void cluster::reset_connections(host dialer) {
  changed("reset the connections of " + name_of(dialer));
  network_.reset_dialed(dialer);
}

void cluster::delay_packets(host of, duration by) {
  world_.trace(fmt::format("== delay the packets of {} by {} ms", name_of(of), by / 1ms));
  network_.delay[of] = by;
  delays_end_ = world_.now() + 500ms + by;
  world_.after(500ms, [this, of] { network_.delay[of] = {}; });
}

void cluster::heal() {
  changed("heal");
  network_.cut.clear();
  is_paused_ = is_stalled_ = {};
  for (host at = 0; at < servers; ++at) {
    if (agents_[at]->running.is_dead())
      start(at);
    agents_[at]->running.set_disk_time(1ms);
    agents_[at]->running.set_paused(false);
  }
}

bool cluster::is_healthy(host server) const {
  return !agents_[server]->running.is_dead() && !is_paused_[server] && !is_stalled_[server];
}

bool cluster::are_connected(host one, host other) const {
  return is_healthy(one) && is_healthy(other) && !network_.cut.contains({one, other}) &&
         !network_.cut.contains({other, one});
}

bool cluster::leads_quorum(host server) const {
  return are_connected(server, (server + 1) % servers) ||
         are_connected(server, (server + 2) % servers);
}

bool cluster::has_quorum() const {
  return leads_quorum(0) || leads_quorum(1);
}

bool cluster::reaches_quorum_of(host leader, host from) const {
  for (host member = 0; member < servers; ++member) {
    if (are_connected(leader, member) && !network_.cut.contains({from, member}))
      return true;
  }
  return false;
}

bool cluster::reaches_quorum(host from) const {
  if (!has_quorum() || agents_[from]->running.is_dead() || is_paused_[from])
    return false;
  if (const auto current = leader(); current && leads_quorum(*current))
    return reaches_quorum_of(*current, from);
  for (host candidate = 0; candidate < servers; ++candidate) {
    if (leads_quorum(candidate) && !reaches_quorum_of(candidate, from))
      return false;
  }
  return true;
}

}  // namespace troupe::simulation
