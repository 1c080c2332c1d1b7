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
  thread_local std::chrono::steady_clock::time_point due;
  const auto now = std::chrono::steady_clock::now();
  if (now < due || mi_collect == nullptr)
    return;
  due = now + interval;
  mi_collect(false);
}

}  // namespace troupe::actors
