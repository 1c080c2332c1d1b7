#include "actors/system/crash/stack.hpp"

#include <csetjmp>

#include <backtrace.h>

namespace troupe::actors::crash {

namespace {

thread_local sigjmp_buf* volatile unwinding_exit = nullptr;

struct unwinding {
  stack& found;
  std::uintptr_t first = 0;  // the frames above it are the signal handler's
};

int add_frame(void* data, std::uintptr_t address) {
  auto& [found, first] = *static_cast<unwinding*>(data);
  if (address == first)
    found.depth = first = 0;
  if (address != UINTPTR_MAX)  // the outermost frame's caller
    found.addresses[found.depth++] = address;
  return found.depth == found.addresses.size() ? 1 : 0;
}

// A call through a bad pointer ends where there is no unwind table. This makes the context the
// caller's.
void undo_call([[maybe_unused]] mcontext_t& registers) {
#if defined(__x86_64__)
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  registers.gregs[REG_RIP] = *reinterpret_cast<const greg_t*>(registers.gregs[REG_RSP]) - 1;
  registers.gregs[REG_RSP] += sizeof(greg_t);
#elif defined(__aarch64__)
  registers.pc = registers.regs[30] - 1;
#endif
}

void unwind(stack& found, ucontext_t* interrupted, bool is_bad_call) {
  sigjmp_buf on_fault;
  auto* const outer = unwinding_exit;
  if (sigsetjmp(on_fault, 1) == 0) {
    unwinding_exit = &on_fault;
    if (is_bad_call)
      undo_call(interrupted->uc_mcontext);
    unwinding state{found, interrupted != nullptr ? program_counter(*interrupted) : 0};
    const auto ignore_error = [](void*, const char*, int) {};
    ::backtrace_simple(nullptr, 1, add_frame, ignore_error, &state);
  }
  unwinding_exit = outer;
}

}  // namespace

std::uintptr_t program_counter([[maybe_unused]] const ucontext_t& interrupted) {
#if defined(__x86_64__)
  return static_cast<std::uintptr_t>(interrupted.uc_mcontext.gregs[REG_RIP]);
#elif defined(__aarch64__)
  return interrupted.uc_mcontext.pc;
#else
  return 0;
#endif
}

stack current_stack() {
  stack found;
  unwind(found, nullptr, false);
  return found;
}

stack interrupted_stack(const siginfo_t& signal, ucontext_t& interrupted) {
  const auto registers = interrupted.uc_mcontext;
  stack found;
  unwind(found, &interrupted,
         signal.si_signo == SIGSEGV && signal.si_code > 0 &&
             reinterpret_cast<std::uintptr_t>(signal.si_addr) == program_counter(interrupted));
  interrupted.uc_mcontext = registers;
  return found;
}

void abandon_unwinding() {
  if (unwinding_exit != nullptr)
    siglongjmp(*unwinding_exit, 1);
}

}  // namespace troupe::actors::crash
