// In a secondary datacenter, holds the result of a write that went to the primary until the local
// replica has it. actors/replication/README.md states the guarantee.
#pragma once

#include <chrono>

#include <caf/message.hpp>
#include <caf/response_promise.hpp>

namespace troupe::actors::router {

class router_state;

// Delivers `response` unchanged, before `deadline`; at once unless `request` is such a write.
void deliver_when_replicated(router_state& router, const caf::message& request,
                             caf::message response, caf::response_promise& promise,
                             std::chrono::steady_clock::time_point deadline);

}  // namespace troupe::actors::router
