#include "actors/cluster/servers/dev_clusters.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "messages/cluster/link.pb.h"

namespace troupe::actors::servers {

namespace {

// Unset: gossip does not know the server.
std::optional<bool> runs_dev(const server_list& known, const std::string& id) {
  for (const auto* servers : {&known.by_id(), &known.gone()}) {
    if (const auto found = servers->find(id); found != servers->end())
      return found->second.dev;
  }
  return std::nullopt;
}

// A claim is the time of the bootstrap, or 1 until that is applied.
bool is_older_cluster(const messages::RaftStatus& one, const messages::RaftStatus& other) {
  return one.state().claim() > 1 && std::pair(one.state().claim(), one.cluster_id()) <
                                        std::pair(other.state().claim(), other.cluster_id());
}

}  // namespace

bool may_elect_itself(const std::string& self, const std::vector<peer_status>& peers) {
  return std::ranges::none_of(peers, [&](const peer_status& one) {
    const bool goes_first = one.server.dev && one.server.bootstrap && one.server.id < self;
    return one.raft &&
           (!one.raft->leader_id().empty() || (goes_first && !has_bootstrapped(*one.raft)));
  });
}

const server_member* leader_to_yield_to(const server_list& known, const messages::RaftStatus& own,
                                        bool has_lost_quorum,
                                        const std::vector<peer_status>& peers) {
  const auto is_dev = [&](const auto& one) { return runs_dev(known, one.id()).value_or(false); };
  const auto is_regular = [&](const auto& one) {
    return !runs_dev(known, one.id()).value_or(true);
  };
  if (own.cluster_id() == 0 || !std::ranges::all_of(own.configuration().servers(), is_dev))
    return nullptr;
  for (const auto& [server, raft] : peers) {
    if (!raft || !raft->is_leader() || raft->cluster_id() == 0 ||
        raft->cluster_id() == own.cluster_id())
      continue;
    if (has_lost_quorum || is_older_cluster(*raft, own) ||
        std::ranges::any_of(raft->configuration().servers(), is_regular))
      return &server;
  }
  return nullptr;
}

}  // namespace troupe::actors::servers
