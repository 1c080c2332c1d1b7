// Spawns a stateful actor on CAF's threads as a metered_actor:
//
//   return spawn_metered(system, [](event_state::pointer self) { return self->state.start(); });
#pragma once

#include <optional>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/infer_handle.hpp>

#include "actors/runtime/metered_actor.hpp"

namespace troupe::actors {

template <class Start, class Base = caf::infer_impl_from_fun_t<Start>>
class function_actor final : public metered_actor<Base> {
 public:
  function_actor(caf::actor_config& config, Start start)
      : metered_actor<Base>(config), start_(std::move(start)) {}

  typename Base::behavior_type make_behavior() override {
    auto behavior = (*start_)(this);
    start_.reset();  // it may hold other actors
    return behavior;
  }

 private:
  std::optional<Start> start_;
};

template <caf::spawn_options options = caf::no_spawn_options, class Start>
caf::infer_handle_from_fun_t<Start> spawn_metered(caf::actor_system& system, Start start) {
  return system.spawn<function_actor<Start>, options>(std::move(start));
}

}  // namespace troupe::actors
