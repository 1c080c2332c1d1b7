// Tells the catalog, now and then, where this node is in its pool. It sends nothing before the pool
// has a coordinate, and never tries a second time: the next one is newer.
#pragma once

#include "actors/runtime/node_context.hpp"

namespace troupe::actors::coordinates {

background_actor start_sender(const node_context& node);

}  // namespace troupe::actors::coordinates
