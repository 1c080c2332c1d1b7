// The text of a crash report.
#pragma once

#include <csignal>
#include <span>
#include <string_view>

#include "actors/system/crash/stack.hpp"
#include "actors/system/crash/stopped_threads.hpp"

namespace troupe::actors::crash {

struct crash_facts {
  std::string_view process;
  std::string_view build_id;
  siginfo_t signal;
  bool is_fault;  // raised by this thread's instruction
  std::span<const stopped_thread> other_threads;
  stack own_stack;
  const char* exception_type;  // mangled; null unless an exception ended the process
  stack last_throw;
};

// To standard error, then to the data directory. Async-signal-safe; once in a process.
void write_report(const crash_facts& facts);

}  // namespace troupe::actors::crash
