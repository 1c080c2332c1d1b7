// Gives a read that waits at an outdated server back to the router.
#pragma once

#include <chrono>

#include <caf/response_promise.hpp>

#include "actors/blocking_query/reader_needs.hpp"

namespace troupe::actors::reads {

// Null: the router would not forward it, or it is a step of one of the router's own requests.
caf::actor router_for(const reader_needs& needs, const m::RequestContext& context,
                      const m::ReadOptions& options, const caf::response_promise& response);
// The request keeps its deadline.
void shorten_wait(m::RequestContext& context, m::ReadOptions& options,
                  std::chrono::nanoseconds left);

}  // namespace troupe::actors::reads
