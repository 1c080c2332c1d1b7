// Actors that send and receive messages of any type, without a typed handler for each.
#pragma once

#include <cstdint>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message_id.hpp>

#include "actors/runtime/envelope.hpp"
#include "actors/runtime/exceptions.hpp"
#include "actors/runtime/io_actor.hpp"

namespace troupe::actors {

template <class Handle>
class relay_actor : public io_actor<Handle> {
 public:
  using io_actor<Handle>::io_actor;

  caf::invoke_message_result handle_message(caf::mailbox_element& message) final {
    return intercept(envelope(message)) ? caf::invoke_message_result::consumed
                                        : io_actor<Handle>::handle_message(message);
  }

 protected:
  static constexpr std::uint64_t no_response = 0;

  // Sees each message before the behavior does. True: it is handled.
  virtual bool intercept(envelope /*message*/) { return false; }

  std::uint64_t next_request_id() {
    return this->new_request_id(caf::message_priority::normal).request_id().integer_value();
  }

  // The response comes to intercept(), with the same ID. It is an error if the receiver is null.
  template <class Receiver>
  void relay(const Receiver& receiver, std::uint64_t request_id, caf::message content) {
    const auto id = caf::make_message_id(request_id);
    if (auto* to = caf::actor_cast<caf::abstract_actor*>(receiver))
      to->enqueue(caf::make_mailbox_element(caf::strong_actor_ptr(this->ctrl()), id, {},
                                            std::move(content)),
                  this->context());
    else if (request_id != no_response)
      this->eq_impl(id.response_id(), this->ctrl(), this->context(),
                    caf::make_error(caf::sec::invalid_argument));
  }

  // For requests that the behavior does not match. If `handler` returns true, it has responded or
  // will respond.
  template <class Handler>
  void on_unmatched(Handler handler) {
    this->set_default_handler(
        [this, handler](caf::scheduled_actor* self,
                        caf::message_view& view) -> caf::result<caf::message> {
          if (!handler(envelope(*this->current_mailbox_element())))
            return caf::print_and_drop(self, view);
          return caf::delegated<caf::message>();
        });
  }

  // Runs `work`, between two messages, as if the promise's request had just arrived.
  template <class Work>
  void resume_request(const caf::response_promise& promise, Work work) {
    const auto request =
        caf::make_mailbox_element(promise.source(), promise.id(), promise.stages(), caf::message());
    this->current_mailbox_element(request.get());
    work();
    this->current_mailbox_element(nullptr);
  }
};

// Wraps messages and forwards them on the sender's thread, which saves a hop.
class wrapping_actor : public actor_of<caf::actor> {
 public:
  wrapping_actor(caf::actor_config& config, node_context node, caf::actor target)
      : actor_base(config, std::move(node)), target_(std::move(target)) {}

  using actor_base::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* host) final {
    auto wrapped = wrap(envelope(*message));
    if (wrapped.empty())
      return actor_base::enqueue(std::move(message), host);
    target_->enqueue(caf::make_mailbox_element(std::move(message->sender), message->mid,
                                               std::move(message->stages), std::move(wrapped)),
                     host);
  }

 protected:
  // On any thread. Empty: the message is for this actor's own behavior.
  virtual caf::message wrap(envelope message) const = 0;
  const caf::actor& target() const { return target_; }

 private:
  const caf::actor target_;
};

}  // namespace troupe::actors
