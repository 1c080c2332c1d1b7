#include "actors/runtime/elapsed_clock.hpp"

#include <ctime>

#include "actors/runtime/virtual_clock.hpp"

namespace troupe::actors {

elapsed_clock::time_point elapsed_clock::now() noexcept {
  if (const auto* clock = virtual_clock::installed)
    return time_point(clock->monotonic_time());
  timespec at{};
  clock_gettime(CLOCK_BOOTTIME, &at);
  return time_point{std::chrono::seconds{at.tv_sec} + std::chrono::nanoseconds{at.tv_nsec}};
}

}  // namespace troupe::actors
