// Reports an agent's conditions to the leader. On a server, it also polls the cluster's state.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <caf/actor.hpp>

#include "actors/authorization/authorize.hpp"
#include "actors/cluster_view/bootstrap_wait.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/problems/agent_rules.hpp"
#include "actors/problems/interface.hpp"
#include "actors/runtime/latest.hpp"

namespace troupe::actors::problems {

struct monitor_needs {
  std::string datacenter;
  std::string node;
  access_rules access;
  caf::actor router;
  caf::actor pool;  // the LAN's gossip_member

  std::function<std::size_t()> pool_members;
  // The settings in effect that do nothing under Consul's servers.
  std::function<std::vector<std::string>()> server_features;

  // Of a server. Both outlive the actor.
  const storage::environment* state = nullptr;
  const leadership* leads = nullptr;
  std::shared_ptr<const latest<actors::bootstrap_wait>> bootstrap_wait = {};
  // It holds the stored ones at first. The list actor then keeps it current.
  std::shared_ptr<latest<m::ReplacementMarks>> marks = {};
  std::function<std::vector<std::string>()> datacenters = {};  // unset: it has no WAN pool
  std::size_t expected_voters = 0;
  std::function<bool()> has_lost_voters = {};  // a recovery has left it as the only voter
  bool has_mesh = false;
  bool has_peering = false;
};

problem_monitor_actor spawn_problem_monitor(caf::actor_system& system, monitor_needs needs);

}  // namespace troupe::actors::problems
