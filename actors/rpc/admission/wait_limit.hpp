// How long a request may wait in a queue before it is shed.
#pragma once

#include <chrono>

#include "actors/rpc/admission/admission_core.hpp"

namespace troupe::actors::admission {

// A burst may wait long. Once a queue has not been empty for that time, waiting only adds latency.
constexpr std::chrono::seconds wait_limit(std::chrono::nanoseconds backlogged_for) {
  return backlogged_for > admission_wait_max ? admission_overload_wait_max : admission_wait_max;
}

}  // namespace troupe::actors::admission
