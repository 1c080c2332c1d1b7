#include "actors/problems/sync_rules.hpp"

#include <set>
#include <utility>

#include "messages/catalog/kubernetes_sync.hpp"
#include "messages/go_compat/go_time.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::problems {

namespace {

m::Problem stalled_sync(const sync_lock& lock, unix_time since) {
  const auto synced_at = m::parse_go_time(lock.heartbeat.substr(0, lock.heartbeat.find(' ')));
  auto problem = make_problem(
      {.kind = "kubernetes_sync",
       .severity = lock.has_instances ? critical : warning,
       .title = "The Kubernetes sync of node " + lock.node + " has stopped",
       .detail = synced_at ? "Its last successful sync was at " + utc_text(unix_time(*synced_at))
                           : "No successful sync is recorded",
       .node = lock.node,
       .subject = lock.node,
       .arguments = {lock.node}});
  problem.set_since(since.count());
  return problem;
}

m::Problem incomplete_sync(const sync_lock& lock) {
  return make_problem(
      {.kind = "kubernetes_sync",
       .severity = warning,
       .title = "The Kubernetes sync of node " + lock.node + " cannot update some instances",
       .detail = "Check that its token may write every service on that node",
       .node = lock.node,
       .subject = lock.node,
       .arguments = {lock.node}});
}

}  // namespace

problem_set sync_heartbeats::update(const std::vector<sync_lock>& locks, bool has_leader,
                                    moment now) {
  const auto is_stalled = [&](const last_heartbeat& last) {
    return now.steady - last.seen.steady >= m::kubernetes_sync::stalled_after;
  };
  const auto before = std::exchange(last_, {});
  // Keys are case-sensitive and node names are not, so a node may have an abandoned lock too.
  std::set<std::string> synced_nodes;
  for (const auto& lock : locks) {
    auto& last = last_[lock.node] = {lock.heartbeat, now};
    const auto known = before.find(lock.node);
    // The lock is the only sign of life of a replica that sends no heartbeats.
    const bool is_alive = known == before.end() || known->second.value != lock.heartbeat ||
                          (lock.heartbeat.empty() && lock.is_held);
    if (!is_alive && (has_leader || is_stalled(known->second)))
      last = known->second;
    if (!is_stalled(last))
      synced_nodes.insert(m::folded(lock.node));
  }
  problem_set found;
  for (const auto& lock : locks) {
    const auto& last = last_.at(lock.node);
    if (!synced_nodes.contains(m::folded(lock.node)))
      found.push_back(stalled_sync(lock, last.seen.wall));
    else if (!is_stalled(last) && lock.heartbeat.ends_with(m::kubernetes_sync::incomplete_suffix))
      found.push_back(incomplete_sync(lock));
  }
  return found;
}

}  // namespace troupe::actors::problems
