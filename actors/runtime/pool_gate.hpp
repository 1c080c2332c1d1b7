// The execution unit that actors on our own threads see as their host. An actor of CAF's pool that
// they wake runs on that pool, not on their thread.
#pragma once

#include <caf/actor_system.hpp>
#include <caf/execution_unit.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

namespace troupe::actors {

class pool_gate final : public caf::execution_unit {
 public:
  explicit pool_gate(caf::actor_system& system) : caf::execution_unit(&system) {}
  void exec_later(caf::resumable* actor) override { system().scheduler().enqueue(actor); }
};

}  // namespace troupe::actors
