// crashing_program FAULT THREAD DIRECTORY: has the bugs that tests/process/agent/test_crashes.py
// needs.
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <link.h>
#include <unistd.h>

#include "actors/runtime/exceptions.hpp"
#include "actors/system/crash/crash_handler.hpp"
#include "actors/system/crash/saved_reports.hpp"
#include "messages/ensure.hpp"

namespace faults {

volatile int zero = 0;
int* volatile no_object = nullptr;
void (*volatile no_function)() = nullptr;
std::atomic<bool> is_heap_broken = false;
std::atomic<int> arrived = 0;

[[gnu::noinline]] void null_write() {
  *no_object = 1;
}

void null_call() {
  no_function();
  zero = 0;
}

void overflow() {
  no_function = overflow;
  no_function();
  zero = 0;
}

void smashed_stack() {
  std::memset(__builtin_frame_address(0), 'A', 64 + zero);
  null_write();
  zero = 0;
}

void invariant() {
  troupe::messages::ensure(zero != 0);
}

void assertion() {
  zero = std::vector<int>(zero)[0];
}

void exception() {
  throw std::runtime_error("a secret");
}

void system_error() {
  throw std::system_error(ENOSPC, std::generic_category(), "a secret");
}

void library_exception() {
  zero = std::vector<int>(zero).at(0);
}

void in_malloc() {
  is_heap_broken = true;
  no_object = static_cast<int*>(std::malloc(sizeof(int)));
}

void no_descriptors() {
  while (::dup(STDERR_FILENO) >= 0) {
  }
  *no_object = 1;
}

void two_threads() {
  if (++arrived == 1)
    std::thread(two_threads).detach();
  while (arrived < 2) {
  }
  *no_object = 1;
}

// Reading the symbols needs the loader's lock.
void locked_loader() {
  const auto hold = [](dl_phdr_info*, std::size_t, void*) {
    ++arrived;
    return ::pause();
  };
  std::thread([hold] { ::dl_iterate_phdr(hold, nullptr); }).detach();
  while (arrived == 0) {
  }
  *no_object = 1;
}

const std::map<std::string, void (*)()> by_name{{"null_write", null_write},
                                                {"null_call", null_call},
                                                {"overflow", overflow},
                                                {"smashed_stack", smashed_stack},
                                                {"invariant", invariant},
                                                {"assertion", assertion},
                                                {"exception", exception},
                                                {"system_error", system_error},
                                                {"library_exception", library_exception},
                                                {"in_malloc", in_malloc},
                                                {"no_descriptors", no_descriptors},
                                                {"two_threads", two_threads},
                                                {"locked_loader", locked_loader}};

#ifndef TROUPE_SANITIZE
void* libc_malloc(std::size_t bytes) asm("__libc_malloc");

// Once broken, it also faults if the crash handler calls it.
extern "C" [[gnu::noinline]] void* malloc(std::size_t bytes) noexcept {
  if (is_heap_broken)
    *no_object = 1;
  return libc_malloc(bytes);
}
#endif

}  // namespace faults

int main(int argc, char** argv) {
  if (argc != 4 || !troupe::actors::crash::report_crashes("test"))
    return 2;
  troupe::actors::crash::save_reports_in(argv[3]);
  const auto fault = faults::by_name.at(argv[1]);
  if (const std::string thread = argv[2]; thread == "actor") {
    caf::actor_system_config config;
    caf::actor_system system(config);
    const auto actor = [](caf::event_based_actor* self, void (*run)()) {
      troupe::actors::exceptions_are_fatal(*self);
      run();
    };
    system.spawn(actor, fault);
  } else if (thread == "masked") {  // as the log's thread is started
    sigset_t all;
    sigfillset(&all);
    ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
    std::thread(fault).join();
  } else {
    fault();
  }
}
