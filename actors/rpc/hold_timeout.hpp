// performance.rpc_hold_timeout: how long a request waits for a leader or a server.
#pragma once

#include <algorithm>
#include <chrono>

#include "messages/limits.hpp"

namespace troupe::actors {

// Request timeouts leave room for this hold, also when the setting is lower.
inline constexpr std::chrono::milliseconds default_hold_timeout = std::chrono::seconds{7};

// For a request that may be held. A shorter setting leaves it alone: the server may have another.
constexpr std::chrono::milliseconds timeout_after_hold(std::chrono::nanoseconds hold,
                                                       std::chrono::milliseconds margin) {
  return std::max(std::chrono::ceil<std::chrono::milliseconds>(hold), default_hold_timeout) +
         margin;
}

// Of a request that names none.
constexpr std::chrono::milliseconds default_request_timeout(std::chrono::nanoseconds hold) {
  return timeout_after_hold(hold, messages::limits::patience_default - default_hold_timeout);
}

}  // namespace troupe::actors
