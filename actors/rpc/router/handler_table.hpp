// The actors to which the routers of one thread dispatch. Each is added once, from any thread, and
// may start after the routers.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>

#include "actors/rpc/interface.hpp"
#include "messages/ensure.hpp"

namespace troupe::actors::router {

class handler_table {
 public:
  template <answerer Who>
  void add(const handler_actor<Who>& actor) {
    auto& slot = slots_.at(static_cast<std::size_t>(Who));
    messages::ensure(!slot.is_set);
    slot.actor = caf::actor_cast<caf::actor>(actor);
    slot.is_set = true;
  }
  // Null: this node does not run it.
  const caf::actor* find(answerer who) const {
    const auto& slot = slots_.at(static_cast<std::size_t>(who));
    return slot.is_set && slot.actor ? &slot.actor : nullptr;
  }

 private:
  struct entry {
    caf::actor actor;
    std::atomic<bool> is_set = false;
  };

  std::array<entry, static_cast<std::size_t>(answerer::router) + 1> slots_;
};

}  // namespace troupe::actors::router
