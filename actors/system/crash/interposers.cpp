// Part of each program that links troupe_interposers. It wraps two functions of the runtime, and so
// also reaches the threads and exceptions of CAF, Asio, libcurl and the standard library.
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <new>

#include <dlfcn.h>
#include <pthread.h>
#include <sys/mman.h>

#include "actors/system/crash/crash_handler.hpp"
#include "actors/system/crash/thread_stacks.hpp"

#ifndef TROUPE_SANITIZE  // a sanitizer wraps them itself
namespace troupe::actors::crash {

namespace {

// Lets the calling thread handle a fault, even a stack overflow. Not resident until then.
class alternate_stack {
 public:
  alternate_stack() {
    if (mapping_ != MAP_FAILED) {
      const stack_t usable{static_cast<char*>(mapping_) + guard_bytes, 0, bytes - guard_bytes};
      if (::mprotect(usable.ss_sp, usable.ss_size, PROT_READ | PROT_WRITE) == 0)
        ::sigaltstack(&usable, nullptr);
    }
    sigset_t needed;
    sigemptyset(&needed);
    sigaddset(&needed, stack_signal);
    for (const int each : fault_signals)
      sigaddset(&needed, each);
    ::pthread_sigmask(SIG_UNBLOCK, &needed, nullptr);
  }
  alternate_stack(const alternate_stack&) = delete;
  alternate_stack& operator=(const alternate_stack&) = delete;
  ~alternate_stack() {
    const stack_t none{nullptr, SS_DISABLE, 0};
    if (mapping_ != MAP_FAILED && ::sigaltstack(&none, nullptr) == 0)
      ::munmap(mapping_, bytes);
  }

 private:
  static constexpr std::size_t bytes = std::size_t{320} << 10;  // the demangler needs over 100 KiB
  static constexpr std::size_t guard_bytes = std::size_t{64} << 10;

  void* mapping_ =
      ::mmap(nullptr, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
};

const alternate_stack of_main_thread;

struct thread_start {
  void* (*function)(void*);
  void* argument;
};

void* run_thread(void* data) {
  const alternate_stack own;
  const auto start = *static_cast<thread_start*>(data);
  delete static_cast<thread_start*>(data);
  // A first allocation can adopt a finished worker's heap, which an idle thread would keep
  // resident. Long-lived threads start before any worker, so they allocate now.
  ::operator delete(::operator new(1));
  return start.function(start.argument);
}

}  // namespace

int create_thread(pthread_t* thread, const pthread_attr_t* attributes, void* (*function)(void*),
                  void* argument) asm("pthread_create");
void throw_exception(void* exception, void* type, void (*destroy)(void*)) asm("__cxa_throw");

int create_thread(pthread_t* thread, const pthread_attr_t* attributes, void* (*function)(void*),
                  void* argument) {
  static const auto next =
      reinterpret_cast<decltype(&create_thread)>(::dlsym(RTLD_NEXT, "pthread_create"));
  auto* start = new (std::nothrow) thread_start{function, argument};
  const int error = start != nullptr ? next(thread, attributes, run_thread, start) : EAGAIN;
  if (error != 0)
    delete start;
  return error;
}

void throw_exception(void* exception, void* type, void (*destroy)(void*)) {
  static const auto next =
      reinterpret_cast<decltype(&throw_exception)>(::dlsym(RTLD_NEXT, "__cxa_throw"));
  record_throw();
  next(exception, type, destroy);
}

}  // namespace troupe::actors::crash
#endif
