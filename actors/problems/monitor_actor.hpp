// Reports an agent's conditions to the leader. On a server, it also polls the cluster's state.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <caf/actor.hpp>

#include "actors/cluster_view/bootstrap_wait.hpp"
#include "actors/cluster_view/consul_callers.hpp"
#include "actors/problems/agent_rules.hpp"
#include "actors/problems/interface.hpp"
#include "actors/runtime/latest.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/cluster/consul_member.hpp"

namespace troupe::actors::problems {

struct monitor_settings {
  // The settings in effect that do nothing under Consul's servers.
  std::function<std::vector<std::string>()> server_features;

  // Of a server.
  std::shared_ptr<const latest<actors::bootstrap_wait>> bootstrap_wait = {};
  // It holds the stored ones at first. The list actor then keeps it current.
  std::shared_ptr<latest<m::ReplacementMarks>> marks = {};
  std::function<std::vector<std::string>()> datacenters = {};  // unset: it has no WAN pool
  std::size_t expected_voters = 0;
  std::function<bool()> has_lost_voters = {};  // a recovery has left it as the only voter
  bool has_mesh = false;
  bool has_peering = false;
  std::shared_ptr<actors::consul_callers> consul_callers = {};
  // Called when they change. Only the leader has any.
  std::function<void(const m::consul_verdicts&)> on_consul_verdicts = {};
};

problem_monitor_actor start(const node_context& node, monitor_settings settings);

}  // namespace troupe::actors::problems
