// The stacks of this process's running threads.
#pragma once

#include <string>

#include <sys/types.h>

namespace troupe::actors::crash {

// One line for each frame of a thread (its gettid()), innermost first, or one line that says why
// there is no stack. Interrupts the thread with a signal, and waits up to a second for it.
std::string stack_text(pid_t thread);

}  // namespace troupe::actors::crash
