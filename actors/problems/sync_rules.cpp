#include "actors/problems/sync_rules.hpp"

#include <utility>

#include "messages/catalog/kubernetes_sync.hpp"
#include "messages/go_compat/go_time.hpp"

namespace troupe::actors::problems {

namespace {

m::Problem stalled_sync(const sync_lock& lock, unix_time since) {
  const auto synced_at = m::parse_go_time(lock.heartbeat);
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

}  // namespace

problem_set sync_heartbeats::update(const std::vector<sync_lock>& locks, bool has_leader,
                                    moment now) {
  const auto before = std::exchange(last_, {});
  problem_set stalled;
  for (const auto& lock : locks) {
    auto& last = last_[lock.node] = {lock.heartbeat, now};
    const auto known = before.find(lock.node);
    // The lock is the only sign of life of a replica that sends no heartbeats.
    if (known == before.end() || known->second.value != lock.heartbeat ||
        (lock.heartbeat.empty() && lock.is_held))
      continue;
    const auto seen = known->second.seen;
    const bool is_stalled = now.steady - seen.steady >= m::kubernetes_sync::stalled_after;
    if (is_stalled || has_leader)
      last.seen = seen;
    if (is_stalled)
      stalled.push_back(stalled_sync(lock, seen.wall));
  }
  return stalled;
}

}  // namespace troupe::actors::problems
