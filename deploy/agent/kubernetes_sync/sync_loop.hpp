// Waits for the lock, and runs one sync_term after another.
#pragma once

#include "deploy/agent/kubernetes_sync/sync_term.hpp"

namespace troupe::agent::kubernetes_sync {

// Retries every failure until it is canceled.
void run_sync_loop(const sync_context& context);

}  // namespace troupe::agent::kubernetes_sync
