#include "actors/runtime/outside.hpp"

#include <random>

#include "actors/runtime/virtual_clock.hpp"

namespace troupe::actors {

std::int64_t unix_now_ns() {
  if (const auto* clock = virtual_clock::installed)
    return clock->unix_time().count();
  return std::chrono::duration_cast<std::chrono::nanoseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

std::chrono::steady_clock::time_point steady_now() {
  if (const auto* clock = virtual_clock::installed)
    return std::chrono::steady_clock::time_point(clock->monotonic_time());
  return std::chrono::steady_clock::now();
}

std::uint64_t random_seed() {
  if (auto* clock = virtual_clock::installed)
    return clock->random_seed();
  thread_local std::random_device source;  // constructing one runs CPUID, which traps in a VM
  return (std::uint64_t{source()} << 32) | source();
}

}  // namespace troupe::actors
