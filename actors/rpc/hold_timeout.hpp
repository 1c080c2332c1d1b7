// performance.rpc_hold_timeout: how long a request waits for a leader or a server. Thread-safe.
#pragma once

#include <algorithm>
#include <chrono>

namespace troupe::actors {

// Request timeouts leave room for this hold, also when the setting is lower.
inline constexpr std::chrono::milliseconds default_hold_timeout = std::chrono::seconds{7};

// For a request that may be held. A shorter setting leaves it alone: the server may have another.
constexpr std::chrono::milliseconds timeout_after_hold(std::chrono::nanoseconds hold,
                                                       std::chrono::milliseconds margin) {
  return std::max(std::chrono::ceil<std::chrono::milliseconds>(hold), default_hold_timeout) +
         margin;
}

// The node calls it before it starts any actor.
void set_hold_timeout(std::chrono::nanoseconds configured);
std::chrono::nanoseconds hold_timeout();
// For a request that may be held. A shorter setting leaves it alone: the server may have another.
std::chrono::milliseconds timeout_after_hold(std::chrono::milliseconds margin);
// Of a request that names none.
std::chrono::milliseconds default_request_timeout();

}  // namespace troupe::actors
