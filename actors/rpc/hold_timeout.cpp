#include "actors/rpc/hold_timeout.hpp"

#include <algorithm>
#include <atomic>

#include "messages/limits.hpp"

namespace troupe::actors {

namespace {

// Request timeouts leave room for this hold, also when the setting is lower.
constexpr std::chrono::milliseconds assumed_hold = std::chrono::seconds{7};

std::atomic<std::chrono::nanoseconds>& configured_hold_timeout() {
  static std::atomic<std::chrono::nanoseconds> one{assumed_hold};
  return one;
}

}  // namespace

void set_hold_timeout(std::chrono::nanoseconds configured) {
  configured_hold_timeout() = configured;
}

std::chrono::nanoseconds hold_timeout() {
  return configured_hold_timeout();
}

std::chrono::milliseconds timeout_after_hold(std::chrono::milliseconds margin) {
  return std::max(std::chrono::ceil<std::chrono::milliseconds>(hold_timeout()), assumed_hold) +
         margin;
}

std::chrono::milliseconds default_request_timeout() {
  return timeout_after_hold(messages::limits::patience_default - assumed_hold);
}

}  // namespace troupe::actors
