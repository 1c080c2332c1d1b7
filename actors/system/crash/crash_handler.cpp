#include "actors/system/crash/crash_handler.hpp"

#include <algorithm>
#include <atomic>
#include <climits>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <exception>
#include <string>
#include <system_error>
#include <typeinfo>

#include <cxxabi.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "actors/runtime/fatal.hpp"
#include "actors/system/crash/crash_report.hpp"
#include "actors/system/crash/saved_reports.hpp"
#include "actors/system/crash/standard_error.hpp"
#include "actors/system/crash/symbols.hpp"
#include "storage/lmdb/address_space.hpp"

namespace troupe::actors::crash {

namespace {

constexpr std::time_t report_timeout_seconds = 10;

#ifdef TROUPE_SANITIZE
constexpr int alternate_stack_flag = 0;  // a sanitizer's is too small for the demangler
#else
constexpr int alternate_stack_flag = SA_ONSTACK;
#endif

// None has a destructor, so they also serve a crash during exit().
constinit std::string_view process_kind;
constinit fixed_text<64> own_build_id;
int last_kept_descriptor = STDERR_FILENO;
std::atomic<bool> wants_core_dump = false;
std::atomic<pid_t> reporting_thread = 0;
constinit thread_local stack last_throw;
constinit thread_local const char* uncaught_type = nullptr;

// SIGKILL, because no handler runs in a thread that waits for a dead disk. PID 1 would ignore it.
void kill_after_timeout() {
  sigevent event{};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = ::getpid() == 1 ? SIGTRAP : SIGKILL;
  const itimerspec once{{}, {report_timeout_seconds, 0}};
  if (timer_t timer{}; ::timer_create(CLOCK_MONOTONIC, &event, &timer) == 0)
    ::timer_settime(timer, 0, &once, nullptr);
}

[[noreturn]] void end_by_signal(int number) {
  // Under a hard limit of 0, as with sudo, the kernel would still pipe a dump to its handler.
  if (!wants_core_dump)
    ::prctl(PR_SET_DUMPABLE, 0UL);
  std::signal(number, SIG_DFL);
  sigset_t only;
  sigemptyset(&only);
  sigaddset(&only, number);
  ::pthread_sigmask(SIG_UNBLOCK, &only, nullptr);
  std::raise(number);
  ::_exit(128 + number);  // PID 1 ignores its own signals
}

// A descriptor table of this thread's own, in case the process's is full.
void free_descriptors() {
  constexpr int needed = 16;
  if (::close_range(last_kept_descriptor + 1, UINT_MAX, CLOSE_RANGE_UNSHARE) == 0 ||
      ::unshare(CLONE_FILES) != 0)
    return;
  for (int each = 1; each <= needed; ++each)  // before Linux 5.9
    ::close(last_kept_descriptor + each);
}

void on_fatal_signal(int number, siginfo_t* signal, void* interrupted) {
  if (signal->si_code == SI_TIMER)
    ::_exit(128 + SIGKILL);
  const bool is_fault = signal->si_code > 0 && std::ranges::count(fault_signals, number) != 0;
  if (is_fault)
    abandon_unwinding();
  if (pid_t first = 0; !reporting_thread.compare_exchange_strong(first, ::gettid())) {
    if (first != ::gettid())
      stop_this_thread(number, signal, interrupted);
    if (is_fault)
      end_by_signal(number);
    return;
  }
  kill_after_timeout();
  free_descriptors();
  write_report({.process = process_kind,
                .build_id = own_build_id.view(),
                .signal = *signal,
                .is_fault = is_fault,
                .other_threads = stop_other_threads(),
                .own_stack = interrupted_stack(*signal, *static_cast<ucontext_t*>(interrupted)),
                .exception_type = uncaught_type,
                .last_throw = last_throw});
  end_by_signal(number);
}

// Never what(): a library may quote a token there.
[[noreturn]] void on_terminate() {
  if (const auto* type = abi::__cxa_current_exception_type()) {
    fixed_text<1024> why;
    try {
      throw;
    } catch (const std::system_error& error) {
      why.add("the {} cannot continue: {}", process_kind, error.code().message());
    } catch (...) {
      why.add("the {} cannot continue: {}", process_kind, demangled(type->name()).view());
    }
    // Not a bug: fatal() names the limit to raise.
    if (std::exchange(uncaught_type, type->name()) == nullptr && storage::address_space_limit() &&
        storage::is_address_space_exhausted())
      fatal(why.view());
    std::fprintf(stderr, "==> %s\n", why.c_str());
  }
  std::abort();
}

void handle_fatal_signal(int number) {
  struct sigaction action {};
  ::sigaction(number, nullptr, &action);
  if (action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN)
    return;  // a sanitizer's, whose report says more
  action.sa_sigaction = on_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_NODEFER | alternate_stack_flag;
  sigfillset(&action.sa_mask);
  for (const int each : fault_signals)
    sigdelset(&action.sa_mask, each);
  ::sigaction(number, &action, nullptr);
}

// A core dump holds keys and tokens. Only a limit of 1 also stops one that is piped to a program.
messages::result<void> set_core_limit() {
  const char* variable = std::getenv("TROUPE_CORE_DUMPS");
  const std::string value = variable != nullptr ? variable : "";
  const bool is_wanted = value == "true" || value == "1";
  if (!is_wanted && !value.empty() && value != "false" && value != "0")
    return messages::failure{messages::errc::bad_request,
                             "TROUPE_CORE_DUMPS must be true or false, not " + value};
  wants_core_dump = is_wanted;
  if (rlimit core{}; ::getrlimit(RLIMIT_CORE, &core) == 0) {
    core.rlim_cur = is_wanted ? core.rlim_max : std::min<rlim_t>(1, core.rlim_max);
    ::setrlimit(RLIMIT_CORE, &core);
  }
  return {};
}

}  // namespace

messages::result<void> report_crashes(std::string_view process) {
  if (std::exchange(process_kind, process).empty()) {
    own_build_id.add("{}", build_id());
    last_kept_descriptor = std::max(last_kept_descriptor, keep_program_open());
    intercept_stderr();
    if (const char* directory = std::getenv("TROUPE_CRASH_DIR"))
      copy_reports_to(directory);
    for (const int each : fault_signals)
      handle_fatal_signal(each);
    for (const int each : {SIGABRT, SIGQUIT, SIGXCPU})
      handle_fatal_signal(each);
    std::set_terminate(on_terminate);
  }
  return set_core_limit();
}

void record_throw() {
  last_throw = current_stack();
}

const stack& recorded_throw() {
  return last_throw;
}

}  // namespace troupe::actors::crash
