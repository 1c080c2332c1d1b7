// The base of every actor. It has the actor_services, and metrics of its mailbox under name(). An
// exception, or an exit with an error while the node runs, is fatal.
#pragma once

#include <chrono>
#include <utility>

#include <caf/actor_config.hpp>
#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/runtime/actor_services.hpp"
#include "actors/runtime/exceptions.hpp"
#include "actors/runtime/supervisor.hpp"
#include "actors/telemetry/actor_meter.hpp"

namespace troupe::actors {

template <class Base>
class actor_base : public Base, public actor_services {
 public:
  actor_base(caf::actor_config& config, node_context node, io_thread* timer_thread = nullptr)
      : Base(config), actor_services(*this, std::move(node), timer_thread) {
    exceptions_are_fatal(*this);
  }

  using actor_services::now;

  // As CAF's, but the deadline is one of the actor's timers, and the response removes it.
  template <class Receiver, class Request>
  auto request(const Receiver& receiver, std::chrono::nanoseconds timeout, Request&& message) {
    auto response = Base::request(receiver, caf::infinite, std::forward<Request>(message));
    set_deadline(this->last_request_id_, timeout);
    return response;
  }
  // For a receiver that enforces a timeout itself.
  template <class Receiver, class Request>
  auto request(const Receiver& receiver, caf::infinite_t /*timeout*/, Request&& message) {
    return Base::request(receiver, caf::infinite, std::forward<Request>(message));
  }

  void launch(caf::execution_unit* host, bool lazy, bool hide) override {
    name_ = this->name();
    meter_.open(name_);
    Base::launch(host, lazy, hide);
  }

  using Base::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* host) override {
    meter_.on_enqueue();
    Base::enqueue(std::move(message), host);
  }

  caf::invoke_message_result consume(caf::mailbox_element& message) override {
    using steady = std::chrono::steady_clock;
    const bool is_timed = meter_.on_dequeue();
    const auto began = is_timed ? steady::now() : steady::time_point();
    const auto outcome =
        take(message) ? caf::invoke_message_result::consumed : handle_message(message);
    if (is_timed)
      meter_.add_time(steady::now() - began);
    if (outcome == caf::invoke_message_result::skipped)
      meter_.on_enqueue();
    return outcome;
  }

  bool cleanup(caf::error&& why, caf::execution_unit* host) override {
    meter_.close();
    stop_services();
    check_exit(name_, why);
    return Base::cleanup(std::move(why), host);
  }

  // Overridden in place of consume().
  virtual caf::invoke_message_result handle_message(caf::mailbox_element& message) {
    return Base::consume(message);
  }

 private:
  const char* name_ = "";  // cleanup() comes after the end of the actor's state
  actor_meter meter_;
};

template <class Handle>
struct caf_base_of : std::type_identity<typename Handle::base> {};
template <>
struct caf_base_of<caf::actor> : std::type_identity<caf::event_based_actor> {};

template <class Handle>
using actor_of = actor_base<typename caf_base_of<Handle>::type>;

// CAF ends an actor without a handler.
inline background_actor::behavior_type no_messages() {
  return {[](caf::ok_atom) {}};
}

}  // namespace troupe::actors
