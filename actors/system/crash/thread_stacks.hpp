// The stacks of this process's running threads.
#pragma once

#include <csignal>
#include <string>
#include <string_view>

#include <sys/types.h>

#include "actors/system/crash/stack.hpp"

namespace troupe::actors::crash {

// Ignored by default, so one that is pending across an exec does no harm.
inline constexpr int stack_signal = SIGURG;
inline constexpr std::string_view no_stack_text =
    "no stack: the thread has exited, or is blocked in the kernel";

// Interrupts a thread (its gettid()) with a signal. Empty if it does not respond within a second.
stack stack_of(pid_t thread);

// One line for each frame, or one that says why there is none.
std::string stack_text(const stack& found, std::string_view indent);
std::string stack_text(pid_t thread);

}  // namespace troupe::actors::crash
