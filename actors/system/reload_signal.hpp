// A reload that needs no token and still has a result: SIGHUP carries a random number, which names
// the abstract socket where its sender waits. To an older agent it is an ordinary SIGHUP.
#pragma once

#include <sys/types.h>

#include "messages/result.hpp"

namespace troupe::actors {

// Signals the agent, and waits for the end of its reload.
messages::result<void> reload_by_signal(pid_t agent);

// The agent's side. `sender` is the signal's number; 0 is a plain SIGHUP, whose sender gets
// nothing.
void send_reload_result(int sender, const messages::result<void>& outcome);

}  // namespace troupe::actors
