// Starts the program anew in this process, so that it needs no supervisor and keeps its PID.
#pragma once

namespace troupe::agent {

// From any thread. Like a crash it answers and closes nothing first, which the storage survives.
[[noreturn]] void restart_process();

}  // namespace troupe::agent
