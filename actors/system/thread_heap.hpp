// mimalloc has a heap for each thread. A page whose blocks other threads have freed stays resident
// until its owner collects it, so each heap would creep up to the peak of every block size.
#pragma once

#include <chrono>

// Null in programs without mimalloc.
extern "C" [[gnu::weak]] void mi_collect(bool force) noexcept;

namespace troupe::actors {

// For a long-lived thread, between two jobs. It also collects the heaps of finished workers.
inline void collect_heap_if_due() {
  constexpr std::chrono::milliseconds interval{500};
  // It visits every page, which is not worth it for the timers of an idle thread.
  constexpr unsigned jobs_min = 20;
  thread_local auto last = std::chrono::steady_clock::now();
  thread_local unsigned jobs = 0;
  const auto now = std::chrono::steady_clock::now();
  if (now - last < (++jobs < jobs_min ? 6 * interval : interval) || mi_collect == nullptr)
    return;
  last = now;
  jobs = 0;
  mi_collect(false);
}

}  // namespace troupe::actors
