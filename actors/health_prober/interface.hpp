// The actor of one health check.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/agent/agent.pb.h"

namespace troupe::actors {

using check_listener = caf::typed_actor<caf::reacts_to<m::CheckUpdate>>;

// One check. On an io_thread.
using health_prober_actor = caf::typed_actor<
    // From the registry, for a TTL check: its owner reported.
    caf::reacts_to<m::TtlReport>,
    // From the registry, for an alias of a service or node of this agent: its checks as they are
    // now.
    caf::reacts_to<m::CheckStates>>;

}  // namespace troupe::actors
