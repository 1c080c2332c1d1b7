// How urgent an RPC request is, alike for the node that sends it and the server that admits it.
#pragma once

#include <caf/message.hpp>

#include "actors/rpc/transport/message_kinds.hpp"
#include "actors/runtime/admission/admission_core.hpp"

namespace troupe::actors::link {

// Without the origin and size. The token points into `content`.
admission::arrival classify(const message_kind& kind, const caf::message& content);

}  // namespace troupe::actors::link
