#include "actors/runtime/hold_timeout.hpp"

#include <algorithm>
#include <atomic>

#include "messages/limits.hpp"

namespace troupe::actors {

namespace {

constexpr std::chrono::milliseconds default_hold_timeout = messages::limits::rpc_hold_timeout;

std::atomic<std::chrono::nanoseconds>& configured_hold_timeout() {
  static std::atomic<std::chrono::nanoseconds> one{default_hold_timeout};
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
  return std::max(std::chrono::ceil<std::chrono::milliseconds>(hold_timeout()),
                  default_hold_timeout) +
         margin;
}

std::chrono::milliseconds default_request_timeout() {
  return timeout_after_hold(messages::limits::patience_default - default_hold_timeout);
}

}  // namespace troupe::actors
