// isolation.hpp for an actor's handlers: after an exception, the request gets an error response.
#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include <caf/response_promise.hpp>
#include <caf/scheduled_actor.hpp>

#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolation.hpp"

namespace troupe::actors {

// For work that responds to the current message through a promise. False: it threw.
template <class Work>
bool isolate_request(caf::scheduled_actor& self, fault_area area, std::string_view activity,
                     Work&& work) {
  // A promise takes both from the message. If `work` responds too, the second response is dropped.
  auto sender = self.current_sender();
  const auto id = self.current_mailbox_element()->mid;
  if (completes(area, activity, work))
    return true;
  if (id.is_request())
    caf::response_promise(self.ctrl(), std::move(sender), {}, id).deliver(to_caf(internal_error()));
  return false;
}

// A behavior's handler for a function of the actor's state that only reads.
template <class Self, class State, class Result, class Query>
auto isolated(Self* self, State* state, Result (State::*read)(const Query&)) {
  return [self, state, read](const Query& query) -> Result {
    std::optional<Result> response;
    if (!isolate_request(*self, fault_area::read, Query::descriptor()->name(),
                         [&] { response.emplace((state->*read)(query)); }))
      return caf::response_promise();  // answered

    return *std::move(response);
  };
}

}  // namespace troupe::actors
