// Stops a crashing process's other threads for good, so that they do not work on with corrupt state
// while the report is written. Async-signal-safe; for the one thread that reports.
#pragma once

#include <atomic>
#include <csignal>
#include <span>

#include <sys/types.h>

#include "actors/system/crash/fixed_text.hpp"
#include "actors/system/crash/stack.hpp"

namespace troupe::actors::crash {

struct stopped_thread {
  std::atomic<pid_t> id = 0;
  std::atomic<const stack*> found = nullptr;  // null until it has stopped
};

std::span<const stopped_thread> stop_other_threads();
// For about a second at most.
void await_stacks(std::span<const stopped_thread> threads);

// A signal handler, also for a thread that crashes second.
[[noreturn]] void stop_this_thread(int number, siginfo_t* signal, void* interrupted);

fixed_text<16> thread_name(pid_t thread);

}  // namespace troupe::actors::crash
