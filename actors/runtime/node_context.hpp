// What the actors of a node have in common. Each actor gets a copy when it starts, so it has the
// handles of the actors that started before it. Cores never see it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/fwd.hpp>

#include "actors/authorization/authorize.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/cluster_view/server_facts.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/rpc/hold_timeout.hpp"
#include "actors/rpc/router/handler_table.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/runtime/supervisor.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/metrics.hpp"

namespace troupe::storage {
class environment;
}

namespace troupe::actors {

class io_thread;
class key_watchers;

// What the pointers refer to outlives the actors.
struct node_context {
  caf::actor_system* system = nullptr;
  io_thread* thread = nullptr;  // where an io_actor runs
  // Wakes the other actors for their timers. Null: CAF's clock does.
  io_thread* timer_thread = nullptr;

  std::string datacenter = {};
  std::string name = {};
  std::string id = {};
  std::chrono::nanoseconds hold_timeout = default_hold_timeout;  // performance.rpc_hold_timeout
  std::shared_ptr<migration_hold> migration = std::make_shared<migration_hold>();

  // Monotonic time is the actor's now().
  std::function<std::int64_t()> unix_now_ns = actors::unix_now_ns;
  std::function<std::uint64_t()> random_seed = actors::random_seed;
  std::function<std::string()> new_id = {};  // a UUID that nobody can guess

  metrics_registry* metrics = &process_metrics();
  condition_table* conditions = &process_conditions();
  std::shared_ptr<server_facts> facts = std::make_shared<server_facts>();
  std::shared_ptr<seen_state> seen = make_seen_state();
  access_rules access = {};  // null: everybody may do everything

  router_actor router = {};
  // For the agent's own requests: on a client agent, it also waits for the first server.
  router_actor waiting_router = {};
  gossip_member_actor pool = {};                   // the LAN's
  std::function<std::size_t()> pool_members = {};  // how many

  // Null on a client agent.
  const storage::environment* state = nullptr;
  leadership* leads = nullptr;
  raft_servers_actor raft_peer = {};
  state_machine_actor state_machine = {};
  // Null also where readers are to be notified of every change.
  key_watchers* watchers = nullptr;
  key_watchers* catalog_followers = nullptr;
  // Another server's raft_peer, by its ID. Unset: there are no others.
  std::function<std::optional<distant_raft_peer_actor>(const std::string& id)> find_server = {};

  // For own() and serve(). Null where the caller holds the actor itself.
  supervisor* owner = nullptr;
  const std::vector<std::shared_ptr<router::handler_table>>* handlers = nullptr;  // of each thread

  // The node stops the actor. Only while the node starts, on its thread.
  template <class Handle>
  Handle own(Handle actor) const {
    return owner != nullptr ? owner->own(std::move(actor)) : actor;
  }
  // The routers also dispatch its requests to it.
  template <answerer Who>
  handler_actor<Who> serve(const handler_actor<Who>& actor) const {
    for (std::size_t i = 0; handlers != nullptr && i < handlers->size(); ++i)
      (*handlers)[i]->add<Who>(actor);
    return own(actor);
  }

  std::chrono::milliseconds timeout_after_hold(std::chrono::milliseconds margin = {}) const {
    return actors::timeout_after_hold(hold_timeout, margin);
  }

  node_context on(io_thread& home) const {
    auto copy = *this;
    copy.thread = &home;
    return copy;
  }

  // Actors that hold each other are never destroyed, and a detached one then blocks the shutdown.
  void release_actors() {
    router = waiting_router = nullptr;
    pool = nullptr;
    raft_peer = nullptr;
    state_machine = nullptr;
  }
};

}  // namespace troupe::actors
