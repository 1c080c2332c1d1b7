// Puts what nodes say of where they are into the log, many in an entry: a coordinate changes all
// the time, and one entry each would be most of the log. What cannot be written is dropped: every
// node says it again.
#pragma once

#include "actors/gossip_member/interface.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/limits/coordinates.hpp"

namespace troupe::actors::coordinates {

coordinate_batcher_actor start_batcher(const node_context& node);

}  // namespace troupe::actors::coordinates
