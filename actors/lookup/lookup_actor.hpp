// The actor `lookup`, one per node. Routers hand it the reads that name several sources. It runs on
// CAF's threads, because joining large lists would hold up an I/O thread.
#pragma once

#include "actors/lookup/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::lookup {

// Its first message must be the router_actor that takes its requests.
lookup_actor start(const node_context& node);

}  // namespace troupe::actors::lookup
