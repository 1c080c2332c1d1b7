// Replaces the time of the request path in a simulation: steady_now(), unix_now_ns(),
// elapsed_clock, random_seed(), and the timers and worker threads of io_thread. CAF has a test
// clock of its own.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

namespace troupe::actors {

class io_thread;

class virtual_clock {
 public:
  virtual ~virtual_clock() = default;

  virtual std::chrono::nanoseconds monotonic_time() const = 0;
  virtual std::chrono::nanoseconds unix_time() const = 0;
  virtual std::uint64_t random_seed() = 0;
  virtual void post_after(io_thread& home, std::chrono::nanoseconds delay,
                          std::function<void()> work) = 0;

  // Null in an agent. To be set before any thread starts.
  static inline virtual_clock* installed = nullptr;
};

}  // namespace troupe::actors
