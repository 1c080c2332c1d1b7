// `migrate step`: what `migrate servers` and `migrate abort` do on one server. Each step can be
// killed at any point, and repeated.
#pragma once

#include "gateway/cli/command_context.hpp"

namespace troupe::agent::migrate {

// Serves one request of a step_call. Returns the exit code.
int serve_step(const gateway::cli::command_context& ctx);

}  // namespace troupe::agent::migrate
