#include "actors/problems/consul_clients.hpp"

#include <bit>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "actors/cluster_view/consul_callers.hpp"

namespace troupe::actors::problems {

namespace {

// Consul's client syncs after a minute and a random delay. That is at most a minute for 128
// members, and one more for each doubling.
std::chrono::minutes silence_max(std::size_t members) {
  constexpr std::size_t unscaled_members = 128;
  constexpr std::chrono::minutes margin{1};
  const auto doublings = std::bit_width((std::max<std::size_t>(members, 1) - 1) / unscaled_members);
  return std::chrono::minutes(2 + doublings) + margin;
}

}  // namespace

void consul_clients::receive(const m::AgentProblemReport& report) {
  auto& kept = by_server_[report.node()];
  *kept.mutable_consul_callers() = report.consul_callers();
  kept.set_has_more_consul_callers(report.has_more_consul_callers());
}

bool consul_clients::gather(const std::set<std::string>& servers) {
  std::erase_if(by_server_, [&](const auto& each) { return !servers.contains(each.first); });
  by_address_.clear();
  source_addresses_.clear();
  bool is_complete = !servers.empty() && by_server_.size() == servers.size();
  for (const auto& [server, report] : by_server_) {
    is_complete = is_complete && !report.has_more_consul_callers();
    for (const auto& caller : report.consul_callers()) {
      auto& seen = by_address_[caller.address()];
      seen.is_connected = seen.is_connected || caller.is_connected();
      seen.has_names = seen.has_names || !caller.nodes().empty();
      seen.unserved.insert(caller.unserved().begin(), caller.unserved().end());
      if (!caller.rejection().empty() && seen.rejections++ == 0)
        seen.rejection = caller.rejection();
      for (const auto& node : caller.nodes())
        source_addresses_[node] = caller.address();
    }
  }
  return is_complete;
}

void consul_clients::review(const m::Members& members, steady_time now) {
  std::set<std::string> servers;
  std::vector<const m::Member*> clients;
  std::map<std::string, int> live_clients;  // by address
  for (const auto& member : members.members()) {
    if (m::serves_consul(member)) {
      servers.insert(member.name());
    } else if (m::is_consul_client(member)) {
      clients.push_back(&member);
      live_clients[member.addr()] += member.status() == m::Member::ALIVE ? 1 : 0;
    }
  }
  const bool is_complete = gather(servers);
  const auto limit = silence_max(static_cast<std::size_t>(members.members_size()));
  verdicts_.clear();
  const auto since = std::exchange(unconnected_since_, {});
  for (const auto* client : clients) {
    const auto& node = client->name();
    const bool is_alive = client->status() == m::Member::ALIVE;
    const auto found = by_address_.find(client->addr());
    const auto seen = is_alive && live_clients[client->addr()] == 1 && found != by_address_.end()
                          ? found->second
                          : evidence();
    // Also one that gossip lists as failed, which may then return at once.
    if (source_addresses_.contains(node) || (seen.is_connected && !seen.has_names)) {
      verdicts_[node] = "";
      continue;
    }
    if (!is_alive || servers.empty())
      continue;
    const auto began = is_complete && since.contains(node) ? since.at(node) : now;
    unconnected_since_[node] = began;
    if (seen.rejections >= servers.size())
      verdicts_[node] = "The servers reject its connections: " + seen.rejection;
    else if (now - began > limit)
      verdicts_[node] = fmt::format(
          "No server has had its connection for {} minutes. See the client's log", limit.count());
  }
}

problem_set consul_clients::problems_of(const m::Member& client) const {
  const auto source = source_addresses_.find(client.name());
  const auto seen =
      by_address_.find(source == source_addresses_.end() ? client.addr() : source->second);
  if (seen == by_address_.end() || seen->second.unserved.empty())
    return {};
  const auto& unserved = seen->second.unserved;
  const bool streams = unserved.contains(consul_streaming);
  return {make_problem({.kind = "consul_client",
                        .severity = warning,
                        .title = "The Consul agent on " + client.name() +
                                 (streams ? " needs use_streaming_backend = false"
                                          : " makes requests that troupe does not serve"),
                        .detail = fmt::format("Not served: {}", fmt::join(unserved, ", ")),
                        .node = client.name(),
                        .subject = client.name(),
                        .remedy = streams ? "consul_streaming" : ""})};
}

}  // namespace troupe::actors::problems
