// The base of long-lived actors: exceptions are fatal, and the mailbox has metrics under name().
#pragma once

#include <chrono>
#include <utility>

#include <caf/actor_config.hpp>
#include <caf/mailbox_element.hpp>

#include "actors/runtime/exceptions.hpp"
#include "actors/runtime/supervisor.hpp"
#include "actors/telemetry/actor_meter.hpp"

namespace troupe::actors {

template <class Base>
class metered_actor : public Base {
 public:
  explicit metered_actor(caf::actor_config& config) : Base(config) { exceptions_are_fatal(*this); }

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

  caf::invoke_message_result consume(caf::mailbox_element& message) final {
    using steady = std::chrono::steady_clock;
    const bool is_timed = meter_.on_dequeue();
    const auto began = is_timed ? steady::now() : steady::time_point();
    const auto outcome = handle_message(message);
    if (is_timed)
      meter_.add_time(steady::now() - began);
    if (outcome == caf::invoke_message_result::skipped)
      meter_.on_enqueue();
    return outcome;
  }

  bool cleanup(caf::error&& why, caf::execution_unit* host) override {
    meter_.close();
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

}  // namespace troupe::actors
