// An actor that lives on an io_thread: its mailbox is served there, beside the sockets and timers
// that it works with, so that neither needs a lock or a hop to another thread.
//
//   class kv_shard : public io_actor<kv_shard_actor> {
//    public:
//     using io_actor::io_actor;
//     const char* name() const override { return "kv_shard"; }
//     behavior_type make_behavior() override { return {...}; }
//   };
//   kv_shard_actor shard = node.system->spawn<kv_shard>(node.on(thread));
//
// Code that runs on the same io_thread (a connection, a timer) may call the actor's methods
// directly, and request() through it: both are only ever one after the other.
#pragma once

#include <cstddef>
#include <unordered_map>
#include <utility>

#include <caf/actor_config.hpp>
#include <caf/behavior.hpp>
#include <caf/error.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message_id.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/runtime/actor_base.hpp"
#include "actors/runtime/io_thread.hpp"

namespace troupe::actors {

class handoff_pool;

// Home: a handoff_pool for one that has no sockets.
template <class Handle, class Base = typename caf_base_of<Handle>::type, class Home = io_thread>
class io_actor : public actor_base<Base> {
 public:
  io_actor(caf::actor_config& config, const node_context& node)
      : actor_base<Base>(config, node, node.thread), home_(node.thread) {}
  io_actor(caf::actor_config& config, node_context node, handoff_pool& home)
      : actor_base<Base>(config, std::move(node)), home_(&home) {}

  // scheduled_actor hands a reader that has to wake up to the execution unit given: ours leads
  // home.
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit*) override {
    door to_home{home_, &this->system()};
    actor_base<Base>::enqueue(std::move(message), &to_home);
  }

  void enqueue(caf::strong_actor_ptr from, caf::message_id id, caf::message content,
               caf::execution_unit*) override {
    enqueue(caf::make_mailbox_element(std::move(from), id, {}, std::move(content)), nullptr);
  }

  void launch(caf::execution_unit*, bool lazy, bool hide) override {
    door to_home{home_, &this->system()};
    actor_base<Base>::launch(&to_home, lazy, hide);
  }

  // CAF looks for the handler of an answer in a list, from its start. Handlers of blocking queries
  // may be many thousands: those stand in a table until their answer comes.
  caf::invoke_message_result handle_message(caf::mailbox_element& message) override {
    // CAF compares IDs by signed subtraction, which overflows between a request's and a response's.
    if (!message.mid.is_response())
      return actor_base<Base>::handle_message(message);
    auto& listed = this->multiplexed_responses_;
    if (listed.size() > handlers_listed_max) {
      for (auto& [id, handler] : listed)
        handlers_.emplace(id, std::move(handler));
      listed.clear();
    }
    if (auto found = handlers_.extract(message.mid))
      listed.emplace(found.key(), std::move(found.mapped()));
    return actor_base<Base>::handle_message(message);
  }

  bool cleanup(caf::error&& why, caf::execution_unit* host) override {
    handlers_.clear();
    return actor_base<Base>::cleanup(std::move(why), host);
  }

 protected:
  Home& home() const { return *home_; }

 private:
  class door : public caf::execution_unit {
   public:
    door(Home* home, caf::actor_system* system) : caf::execution_unit(system), home_(home) {}
    void exec_later(caf::resumable* actor) override { home_->schedule(actor); }

   private:
    Home* home_;
  };

  static constexpr std::size_t handlers_listed_max = 64;

  Home* home_;
  std::unordered_map<caf::message_id, caf::behavior> handlers_;
};

}  // namespace troupe::actors
