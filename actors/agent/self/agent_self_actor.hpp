// What this node says of itself: /v1/agent/self, members, metrics and host. It asks Raft, the
// registry and the gossip pools for what they know, cuts the metrics' time into intervals, and
// hands each one on; it never changes anything else.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/agent/interface.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/runtime/latest.hpp"
#include "actors/runtime/node_context.hpp"
#include "actors/telemetry/metrics.hpp"
#include "actors/telemetry/metrics_report.hpp"

namespace troupe::actors {

struct agent_self_settings {
  m::AgentSelf facts;  // all of it but what the others know: counters, members, coordinate
  local_registry_actor registry;
  gossip_member_actor wan = {};  // none: no server
  std::shared_ptr<const latest<metrics_naming>> naming =
      std::make_shared<latest<metrics_naming>>(std::make_shared<metrics_naming>());
  bool prometheus = false;  // its format may be asked for
  // Of a server: who counts what is in its state.
  catalog_actor catalog = {};
  state_reader_actor state_reader = {};
  std::string host_metrics_of = {};  // the data directory; empty: no metrics of the machine
  // When the certificate ends that this node shows others, in seconds since 1970; unset: none.
  std::function<std::optional<std::int64_t>()> certificate_ends = {};
  // Are handed each interval that is over; must not wait.
  std::vector<std::function<void(const metrics_reading& interval)>> sinks = {};
  // Replaces `facts` after a reload.
  std::shared_ptr<const latest<m::AgentSelf>> reloaded = std::make_shared<latest<m::AgentSelf>>();
};

agent_self_actor start_agent_self(const node_context& node, agent_self_settings settings);

}  // namespace troupe::actors
