// Spawns a stateful actor on a handoff_pool:
//
//   log_writer_actor writer = spawn_on<log_writer_actor, log_writer_state>(
//       system, pool, [=](log_writer_state::pointer self) { return log_writer(self, log); });
#pragma once

#include <functional>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>

#include "actors/runtime/handoff_pool.hpp"
#include "actors/runtime/io_actor.hpp"

namespace troupe::actors {

template <class Handle, class State>
class pooled_actor final
    : public io_actor<Handle, caf::stateful_actor<State, typename Handle::base>, handoff_pool> {
 public:
  using behavior_type = typename Handle::behavior_type;
  using body = std::function<behavior_type(typename Handle::template stateful_pointer<State>)>;

  pooled_actor(caf::actor_config& config, handoff_pool& home, body start)
      : io_actor<Handle, caf::stateful_actor<State, typename Handle::base>, handoff_pool>(config,
                                                                                          home),
        start_(std::move(start)) {}

  behavior_type make_behavior() override { return std::exchange(start_, nullptr)(this); }

  caf::invoke_message_result handle_message(caf::mailbox_element& message) override {
    set_busy(true);
    const auto outcome = pooled_actor::io_actor::handle_message(message);
    set_busy(false);
    return outcome;
  }

 private:
  // For a state that measures its saturation.
  void set_busy([[maybe_unused]] bool is_busy) {
    if constexpr (requires { &State::set_busy; })
      this->state.set_busy(is_busy);
  }

  body start_;
};

template <class Handle, class State>
Handle spawn_on(caf::actor_system& system, handoff_pool& home,
                typename pooled_actor<Handle, State>::body start) {
  return system.spawn<pooled_actor<Handle, State>>(std::ref(home), std::move(start));
}

}  // namespace troupe::actors
