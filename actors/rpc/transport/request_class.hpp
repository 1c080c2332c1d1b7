// How urgent an RPC request is, alike for the node that sends it and the server that admits it.
#pragma once

#include <caf/message.hpp>

#include "actors/rpc/admission/admission_core.hpp"
#include "actors/rpc/transport/link_core.hpp"
#include "actors/rpc/transport/message_kinds.hpp"

namespace troupe::actors::link {

// Without the origin and size. The token points into `content`. `datacenter` is that of the
// receiving server.
admission::arrival classify(const message_kind& kind, const caf::message& content,
                            std::string_view datacenter = {});

// Whether giving up on its response would leave a caller in doubt. Not so for what the router
// repeats, nor for an agent's own writes: it repeats them, and its health updates must not wait.
bool must_await_response(const message_kind& kind, const caf::message& content);

// Whether a sender repeats it even if it may have been executed.
bool is_repeatable(const message_kind& kind);

link_use use_of(const message_kind& kind, const caf::message& content);

}  // namespace troupe::actors::link
