// Keeps count of what depends on the leader's clock: how long sessions live and locks stay refused
// (session_core). Locks, transactions and the commands of sessions pass it before they go into the
// log; the sessions whose time is over it destroys through the log, as the leader only.
//
// It never writes: what sessions there are it reads from the state, when it comes to lead and when
// the state machine says that one began or ended.
#pragma once

#include <chrono>
#include <memory>

#include "actors/runtime/handoff_pool.hpp"
#include "actors/runtime/node_context.hpp"
#include "actors/session/core_sharing.hpp"
#include "actors/session/interface.hpp"
#include "messages/limits.hpp"
#include "messages/limits/session.hpp"

namespace troupe::actors::session {

struct session_keeper_settings {
  std::chrono::nanoseconds ttl_min = m::limits::session_ttl_min;
  handoff_pool* threads = nullptr;  // the raft_peer's; null: CAF's pool, for virtual time
  std::shared_ptr<shared_session_core> core = std::make_shared<shared_session_core>();
};

sample_metric& renewal_times(metrics_registry& metrics);

session_keeper_actor start(const node_context& node, const session_keeper_settings& settings);

}  // namespace troupe::actors::session
