// Unwinds the calling thread's stack. Everything here is async-signal-safe.
#pragma once

#include <array>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <span>

#include <ucontext.h>

namespace troupe::actors::crash {

// What a thread's own instruction can raise. If one is blocked, the kernel skips its handler.
inline constexpr std::array fault_signals = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGSYS};

struct stack {
  std::array<std::uintptr_t, 64> addresses{};  // innermost first, each inside its instruction
  std::size_t depth = 0;

  std::span<const std::uintptr_t> frames() const { return {addresses.data(), depth}; }
};

std::uintptr_t program_counter(const ucontext_t& interrupted);

stack current_stack();
// In a signal handler: the stack below the handler's own frames.
stack interrupted_stack(const siginfo_t& signal, ucontext_t& interrupted);

// For the handler of a fault. If unwinding a corrupt stack caused it, this does not return, and the
// unwinding ends with the frames found so far.
void abandon_unwinding();

}  // namespace troupe::actors::crash
