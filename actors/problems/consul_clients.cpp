#include "actors/problems/consul_clients.hpp"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "actors/cluster_view/consul_callers.hpp"

namespace troupe::actors::problems {

void consul_clients::receive(const m::AgentProblemReport& report) {
  by_server_[report.node()] = report.consul_callers();
}

void consul_clients::gather(const std::set<std::string>& servers) {
  std::erase_if(by_server_, [&](const auto& each) { return !servers.contains(each.first); });
  by_address_.clear();
  for (const auto& [server, callers] : by_server_) {
    for (const auto& caller : callers) {
      auto& seen = by_address_[caller.address()];
      seen.is_connected = seen.is_connected || caller.is_connected();
      seen.unserved.insert(caller.unserved().begin(), caller.unserved().end());
      if (!caller.rejection().empty() && seen.rejections++ == 0)
        seen.rejection = caller.rejection();
    }
  }
}

void consul_clients::review(const m::Members& members) {
  std::set<std::string> servers;
  std::multimap<std::string, std::string> clients;  // by address
  for (const auto& member : members.members()) {
    if (m::serves_consul(member))
      servers.insert(member.name());
    else if (member.status() == m::Member::ALIVE && m::is_consul_client(member))
      clients.emplace(member.addr(), member.name());
  }
  gather(servers);
  const auto before = std::exchange(verdicts_, {});
  for (const auto& [address, node] : clients) {
    const auto seen = by_address_.find(address);
    const bool is_seen = seen != by_address_.end();
    // Consul closes idle connections, and every changed verdict costs the leader a round.
    const bool was_served = before.contains(node) && before.at(node).empty();
    const bool is_rejected = is_seen && seen->second.rejections > 0;
    if ((is_seen && seen->second.is_connected) || (was_served && !servers.empty() && !is_rejected))
      verdicts_[node] = "";
    else if (is_rejected && seen->second.rejections >= servers.size() &&
             clients.count(address) == 1)
      verdicts_[node] = seen->second.rejection;
  }
}

problem_set consul_clients::problems_of(const m::Member& client) const {
  const auto seen = by_address_.find(client.addr());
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
