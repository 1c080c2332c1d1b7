// An actor as a state class, which is created on the actor and destroyed when that exits. See
// "A complete feature" in actors/README.md. An actor with sockets is an io_actor instead.
#pragma once

#include <optional>
#include <tuple>
#include <utility>

#include "actors/runtime/actor_base.hpp"
#include "actors/runtime/handoff_pool.hpp"
#include "actors/runtime/io_actor.hpp"

namespace troupe::actors {

// The derived class has a `name` for metrics and logs, and a start() that returns the behavior.
template <class Handle>
class actor_state {
 public:
  using handle = Handle;
  using pointer = actor_of<Handle>*;

  explicit actor_state(pointer self) : self_(self), node_(self->own_node()) {}

 protected:
  steady_time now() const { return self_->now(); }

  pointer self_;
  const node_context& node_;
};

template <class State, class Base, class... Arguments>
class state_actor final : public Base {
 public:
  template <class... Home>
  state_actor(caf::actor_config& config, const node_context& node,
              std::tuple<Arguments...> arguments, Home&... home)
      : Base(config, node, home...), arguments_(std::move(arguments)) {}

  const char* name() const override { return State::name; }

  typename Base::behavior_type make_behavior() override {
    auto& state = state_.emplace(this);
    return std::apply([&](Arguments&&... each) { return state.start(std::move(each)...); },
                      *std::exchange(arguments_, std::nullopt));
  }

  // For a state that measures its saturation.
  caf::invoke_message_result consume(caf::mailbox_element& message) override {
    if constexpr (requires { &State::set_busy; }) {
      state_->set_busy(true);
      const auto outcome = Base::consume(message);
      if (state_)
        state_->set_busy(false);
      return outcome;
    } else {
      return Base::consume(message);
    }
  }

  void on_exit() override {
    state_.reset();
    arguments_.reset();
  }

 private:
  std::optional<std::tuple<Arguments...>> arguments_;
  std::optional<State> state_;
};

// On CAF's threads, or with caf::detached on a thread of its own. start() gets the arguments.
template <class State, caf::spawn_options Options = caf::no_spawn_options, class... Arguments>
typename State::handle spawn_state(const node_context& node, Arguments... arguments) {
  using actor = state_actor<State, actor_of<typename State::handle>, Arguments...>;
  return node.system->spawn<actor, Options>(node,
                                            std::tuple<Arguments...>(std::move(arguments)...));
}

template <class State, class... Arguments>
typename State::handle spawn_state_on(handoff_pool& threads, const node_context& node,
                                      Arguments... arguments) {
  using handle = typename State::handle;
  using actor =
      state_actor<State, io_actor<handle, typename handle::base, handoff_pool>, Arguments...>;
  return node.system->spawn<actor>(node, std::tuple<Arguments...>(std::move(arguments)...),
                                   threads);
}

// On the thread of its timers, where a tick wakes no other. Only for handlers that are always
// quick.
template <class State, class... Arguments>
typename State::handle spawn_light_state(const node_context& node, Arguments... arguments) {
  if (node.timer_thread == nullptr)
    return spawn_state<State>(node, std::move(arguments)...);
  using actor = state_actor<State, io_actor<typename State::handle>, Arguments...>;
  return node.system->spawn<actor>(node.on(*node.timer_thread),
                                   std::tuple<Arguments...>(std::move(arguments)...));
}

// For a short job that needs no class. `start` takes the actor, and may return a behavior. Without
// one, the actor ends with its last response, and its timers do not delay that.
template <class Start>
struct task_state : actor_state<caf::actor> {
  static constexpr const char* name = "task";
  using actor_state::actor_state;

  caf::behavior start(Start work) {
    if constexpr (std::is_void_v<decltype(work(self_))>) {
      work(self_);
      return {};
    } else {
      return work(self_);
    }
  }
};

template <caf::spawn_options Options = caf::no_spawn_options, class Start>
caf::actor spawn_task(const node_context& node, Start start) {
  return spawn_state<task_state<Start>, Options>(node, std::move(start));
}

}  // namespace troupe::actors
