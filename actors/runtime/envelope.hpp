// A message whose type is known only at run time, with its sender and request ID. With relay_actor,
// it keeps CAF's mailbox internals out of the actors that route messages of any type.
#pragma once

#include <cstdint>
#include <typeinfo>

#include <caf/local_actor.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/response_promise.hpp>

#include "actors/runtime/protobuf_messages.hpp"

namespace troupe::actors {

// Valid while its actor handles the message.
class envelope {
 public:
  explicit envelope(caf::mailbox_element& element) : element_(&element) {}

  bool is_response() const { return element_->mid.is_response(); }
  // Of a request and of its response.
  std::uint64_t request_id() const { return element_->mid.request_id().integer_value(); }

  // Null unless the content is one value of a type that is not CAF's own.
  const std::type_info* type() const { return messages::type_of(element_->content()); }
  const void* value() const { return element_->content().get(0); }
  caf::message take_content() { return element_->move_content_to_message(); }

  // Makes `self` responsible for the response.
  caf::response_promise promise(caf::local_actor& self) { return {self.ctrl(), *element_}; }

 private:
  caf::mailbox_element* element_;
};

// What to_actor_message() has attached to a message. Null: nothing.
inline auto attachment_in(const caf::message& message) {
  return messages::attachment_of(*message.cvals());
}
inline auto attachment_in_current_message(caf::local_actor& self) {
  return messages::attachment_of(self.current_mailbox_element()->content());
}

// Lets `self` deliver a response that another actor has promised.
inline caf::response_promise take_over(caf::local_actor& self,
                                       const caf::response_promise& promise) {
  return {self.ctrl(), promise.source(), promise.stages(), promise.id()};
}

}  // namespace troupe::actors
